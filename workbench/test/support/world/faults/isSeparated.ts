/** Whether these cut links leave two nodes without a path between them, in either direction. */
export const isSeparated = (nodes: ReadonlyArray<string>, cut: ReadonlyArray<readonly [string, string]>): boolean => {
  const isCut = (src: string, dest: string) => cut.some(([from, to]) => from === src && to === dest)
  const reached = new Set(nodes.slice(0, 1))
  for (const near of reached) {
    nodes.filter((far) => !isCut(near, far) || !isCut(far, near)).forEach((far) => reached.add(far))
  }
  return reached.size < nodes.length
}
