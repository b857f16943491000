/** Fast 32-bit hashes. They offer no protection against deliberate collisions. */

/** Mixes the bits of a number, so each bit of the result depends on every input bit: the last step of MurmurHash3. */
export const murmurMix = (bits: number): number => {
  let mixed = Math.imul(bits ^ (bits >>> 16), 0x85ebca6b)
  mixed = Math.imul(mixed ^ (mixed >>> 13), 0xc2b2ae35)
  return (mixed ^ (mixed >>> 16)) >>> 0
}

/** Hashes a text with FNV-1a. */
export const fnv1a = (text: string): number => {
  let bits = 0x811c9dc5
  for (let i = 0; i < text.length; i++) {
    bits = Math.imul(bits ^ text.charCodeAt(i), 0x01000193)
  }
  return bits >>> 0
}
