/** Reads a compressed text that is a part of a page, or of an address, which has two letters of its own. */
export const unpack = async (packed: string, format: CompressionFormat): Promise<string> => {
  const binary = atob(packed.trim().replaceAll("-", "+").replaceAll("_", "/"))
  // `Uint8Array.from` takes ten times as long for a string.
  const bytes = new Uint8Array(binary.length)
  for (let index = 0; index < binary.length; index++) {
    bytes[index] = binary.codePointAt(index)!
  }
  return new Response(new Blob([bytes]).stream().pipeThrough(new DecompressionStream(format))).text()
}
