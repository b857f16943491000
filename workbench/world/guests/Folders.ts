/**
 * POSIX files and folders on the simulated disk of a node, shared by WASI and `node:fs`. Paths have no leading or
 * trailing slash. An impossible change returns its error code.
 */
import { getOrInsert } from "../../data/MultiMap.ts"
import { type Entries, SimulatedFile, type Volume } from "../disk/SimulatedDisk.ts"

export type Problem = "EEXIST" | "EINVAL" | "EISDIR" | "ENOENT" | "ENOTDIR" | "ENOTEMPTY" | "EPERM"

export interface OpenFile {
  readonly file: SimulatedFile
  readonly isFolder: boolean
  position: number
}

/**
 * The `roots` always exist. So does the folder `spare`, unless the program creates an entry of that name while the
 * folder is empty.
 */
export const make = (disk: Volume, roots: ReadonlyArray<string>, now: () => bigint, spare?: string) => {
  const always = new Map(roots.map((root) => [root, new SimulatedFile()]))
  const spareFolder = new SimulatedFile()

  const fileAt = (path: string) => disk.entries().get(path)
  const folderAt = (path: string) =>
    always.get(path) ??
    disk.entries().get(`${path}/`) ??
    (path === spare && fileAt(path) === undefined ? spareFolder : undefined)
  const entryAt = (path: string) => fileAt(path) ?? folderAt(path)
  const contentsOf = (folder: string) => {
    const start = folder === "" ? "" : `${folder}/`
    return [...disk.entries().keys()].filter((path) => isIn(start, path))
  }
  /** The entry that a new entry at this path would collide with. */
  const occupantOf = (path: string) => {
    const entry = entryAt(path)
    return entry === spareFolder && contentsOf(path).length === 0 ? undefined : entry
  }
  /** The error code if a parent folder of the path is missing or is a file. */
  const problemAbove = (path: string): Problem | undefined => {
    const above = parentOf(path)
    const problem = fileAt(above) === undefined ? "ENOENT" : "ENOTDIR"
    return always.has(path) || folderAt(above) !== undefined ? undefined : (problemAbove(above) ?? problem)
  }
  const absent = (path: string): Problem => problemAbove(path) ?? "ENOENT"

  const touch = ({ times }: SimulatedFile) => {
    times.modified = times.changed = now()
  }
  /** Changes entries in the folders that hold these paths. */
  const change = (paths: ReadonlyArray<string>, one: (entries: Entries) => void): undefined => {
    disk.change(one)
    for (const path of paths) {
      touch(folderAt(parentOf(path)) ?? new SimulatedFile())
    }
  }
  const create = (path: string, ending = "") => {
    const created = new SimulatedFile()
    touch(created)
    created.times.accessed = created.times.created = created.times.modified
    change([path], (entries) => entries.set(path + ending, created))
    return created
  }

  const inodes = new Map<SimulatedFile, number>()

  return {
    /** The inode number of a file, from 1. It is stable while the program runs. */
    inodeOf: (file: SimulatedFile) => getOrInsert(inodes, file, () => inodes.size + 1),
    linksOf: (file: SimulatedFile) => [...disk.entries().values()].filter((each) => each === file).length,
    fileAt,
    folderAt,
    entryAt,
    occupantOf,
    contentsOf,
    problemAbove,
    absent,
    resize: (file: SimulatedFile, size: number) => {
      file.truncate(size)
      touch(file)
    },
    /** Reads at `offset`, or else at the file's position, which then advances. Returns the number of bytes. */
    read: (open: OpenFile, parts: ReadonlyArray<Uint8Array>, offset?: number): number => {
      let total = 0
      for (const part of parts) {
        const found = open.file.readAt((offset ?? open.position) + total, part.length)
        part.set(found)
        total += found.length
      }
      open.position += offset === undefined ? total : 0
      return total
    },
    /** The counterpart of `read`. As on Linux, a file that is open for appending ignores the offset. */
    write: (open: OpenFile, parts: ReadonlyArray<Uint8Array>, appends: boolean, offset?: number): number => {
      const from = appends ? open.file.size : (offset ?? open.position)
      let total = 0
      for (const part of parts) {
        open.file.writeAt(from + total, part)
        total += part.length
      }
      touch(open.file)
      open.position = offset === undefined ? from + total : open.position
      return total
    },
    create,
    createFolder: (path: string): Problem | undefined =>
      occupantOf(path) === undefined ? (problemAbove(path) ?? void create(path, "/")) : "EEXIST",
    removeFolder: (path: string): Problem | undefined => {
      if (folderAt(path) === undefined) {
        return fileAt(path) === undefined ? absent(path) : "ENOTDIR"
      }
      return contentsOf(path).length > 0 ? "ENOTEMPTY" : change([path], (entries) => entries.delete(`${path}/`))
    },
    unlink: (path: string): Problem | undefined => {
      if (fileAt(path) === undefined) {
        return folderAt(path) === undefined ? absent(path) : "EISDIR"
      }
      return change([path], (entries) => entries.delete(path))
    },
    /** Removes a file, or a folder with everything in it. */
    remove: (path: string) =>
      change([path], (entries) => {
        for (const each of entries.keys()) {
          if (each === path || each.startsWith(`${path}/`)) {
            entries.delete(each)
          }
        }
      }),
    /** Moves a file, or a folder with everything in it. */
    rename: (from: string, to: string): Problem | undefined => {
      const [moved, replaced] = [entryAt(from), occupantOf(to)]
      if (moved === undefined) {
        return absent(from)
      }
      if (problemAbove(to) !== undefined || moved === replaced) {
        return problemAbove(to)
      }
      const isFolder = folderAt(from) !== undefined
      if (isFolder && to.startsWith(`${from}/`)) {
        return "EINVAL"
      }
      if (replaced !== undefined && isFolder !== (folderAt(to) !== undefined)) {
        return isFolder ? "ENOTDIR" : "EISDIR"
      }
      return contentsOf(to).length > 0
        ? "ENOTEMPTY"
        : change([from, to], (entries) => {
            for (const [path, file] of entries) {
              if (path === from || path.startsWith(`${from}/`)) {
                entries.delete(path)
                entries.set(to + path.slice(from.length), file)
              }
            }
          })
    },
    link: (from: string, to: string): Problem | undefined => {
      const file = fileAt(from)
      if (file === undefined) {
        return folderAt(from) === undefined ? absent(from) : "EPERM"
      }
      return occupantOf(to) === undefined
        ? (problemAbove(to) ?? change([to], (entries) => entries.set(to, file)))
        : "EEXIST"
    }
  }
}

/** Stores an open file under the lowest free descriptor after stdin, stdout and stderr, as POSIX requires. */
export const addDescriptor = <A>(descriptors: Map<number, A>, open: A): number => {
  let fd = 3
  while (descriptors.has(fd)) {
    fd += 1
  }
  descriptors.set(fd, open)
  return fd
}

const parentOf = (path: string): string => path.slice(0, Math.max(0, path.lastIndexOf("/")))

/** Whether a path is a direct entry of a folder, whose own path is empty or ends in a slash. */
const isIn = (folder: string, path: string) => {
  const end = path.indexOf("/", folder.length)
  return path.length > folder.length && path.startsWith(folder) && (end < 0 || end === path.length - 1)
}
