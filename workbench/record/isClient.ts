/** Clients are recognised by the first letter of their name, as in Maelstrom. Services count as servers. */
export const isClient = (id: string): boolean => id.startsWith("c")
