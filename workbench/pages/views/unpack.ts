/** Decompresses a text from a page, in Base64, or from an address, in the URL-safe variant of Base64. */
export const unpack = async (packed: string, format: CompressionFormat): Promise<string> => {
  const binary = atob(packed.trim().replaceAll("-", "+").replaceAll("_", "/"))
  // `Uint8Array.from` takes ten times as long for a string.
  const bytes = new Uint8Array(binary.length)
  for (let index = 0; index < binary.length; index++) {
    bytes[index] = binary.codePointAt(index)!
  }
  return new Response(new Blob([bytes]).stream().pipeThrough(new DecompressionStream(format))).text()
}
