/**
 * A short key for a text, so that a map need not keep a long text. A short text is its own key. The key of a long text
 * is its length and a hash of 64 bits, which is enough to tell millions of texts apart.
 */
export const fingerprint = (text: string): string => {
  if (text.length <= maxKeptLength) {
    return text
  }
  let first = 1
  let second = 2
  for (let at = 0; at < text.length; at++) {
    const code = text.charCodeAt(at)
    first = Math.imul(first ^ (first >>> 15) ^ code, 0x85ebca6b)
    second = Math.imul(second ^ (second >>> 13) ^ code, 0xc2b2ae35)
  }
  return [text.length, first, second].join(" ")
}

const maxKeptLength = 64
