/**
 * Runs a node as a process does, on stdin and stdout, with a stdout of limited speed and a disk of limited speed and
 * size.
 */
import {
  Cause,
  Context,
  Effect,
  Exit,
  FileSystem,
  Layer,
  Logger,
  PlatformError,
  Queue,
  References,
  Sink,
  Stdio,
  Stream
} from "effect"
import type { NodeId } from "../../../src/protocol/NodeId.ts"
import * as NodeProgram from "../../../src/services/node/NodeProgram.ts"
import { NodeLimits } from "../../../src/services/shared/NodeLimits.ts"
import { Durability } from "../../../src/services/storage/Durability.ts"
import { Storage, StorageOfNode } from "../../../src/services/storage/Storage.ts"
import { Transport } from "../../../src/services/transport/Transport.ts"
import * as SimulatedDisk from "../../world/disk/SimulatedDisk.ts"
import type { RunningNode } from "../../world/hosts/NodeHost.ts"
import type * as Seeds from "../../world/time/Seeds.ts"
import { MachineClock, type VirtualTime } from "../../world/time/VirtualTime.ts"
import type { Conditions, Speeds } from "./Conditions.ts"
import type { Links } from "./Links.ts"
import type { Meter } from "./Meter.ts"

/** It is down until its first `restart`. */
export interface Machine extends RunningNode {
  isUp(): boolean
  /** Notes that the node has answered `init`. Until then its disk does not fail, because the node would rightly end. */
  setReady(): void
  /** Leaves the disk only this much free room, as a share of its files. The capacity holds across restarts. */
  setRoom(share: number): void
}

export interface World {
  readonly time: VirtualTime
  readonly random: Seeds.Sources
  readonly conditions: Conditions
  readonly links: Links
  readonly meter: Meter
}

export const make = (
  id: NodeId,
  layer: NodeProgram.NodeLayer,
  world: World,
  onCrash: (id: NodeId) => void
): Machine => {
  const { conditions, links, meter, random, time } = world
  const clock = new MachineClock()
  const disk = SimulatedDisk.make(time, random(`${id}/disk`))
  const { entries } = disk.attach(() => {})
  const usedBytes = () => [...entries().values()].reduce((sum, { size }) => sum + size, 0)
  let capacity = Infinity
  /** The number of the running process. A crashed process is not interrupted: nothing wakes it, and nobody hears it. */
  let running: number | undefined
  let starts = 0
  let isReady = false
  /** The events that wait while the process is paused. */
  let held: Array<() => void> | undefined
  // A node that never starts receives nothing.
  links.attach(id, () => {})

  const restart = Effect.gen(function* () {
    const number = (running = ++starts)
    const ifAlive = (event: () => void) => void (running === number && event())
    const gate = (event: () => void) => ifAlive(() => (held === undefined ? event() : held.push(event)))
    const report = (problem: string) => ifAlive(() => meter.problems.push(`${id} ${problem}`))
    const stdin = yield* Queue.unbounded<Uint8Array>()
    links.attach(id, (line) => gate(() => Queue.offerUnsafe(stdin, encoder.encode(`${line}\n`))))
    const stdout = slowStdout(conditions.speeds, (line) => ifAlive(() => links.send(line)))
    const stdio = Stdio.layerTest({ stdin: Stream.fromQueue(stdin), stdout: () => stdout })
    disk.setFault(undefined)
    const fileSystem = Layer.succeed(
      FileSystem.FileSystem,
      limitedDisk(disk.mount(gate), conditions.speeds, meter, () => Math.max(0, capacity - usedBytes()))
    )

    const context = time.context({ random: random(`${id}/${number}`), machine: clock, gate }).pipe(
      Context.add(References.MinimumLogLevel, "Error"),
      Context.add(
        Logger.CurrentLoggers,
        new Set([Logger.map(Logger.formatSimple, (text) => report(`logged ${text}`))])
      ),
      Context.add(NodeLimits, meter.limits),
      Context.add(Durability, conditions.durability),
      Context.add(StorageOfNode, () => Layer.provide(Storage.layer("disk"), fileSystem))
    )
    const program = Effect.provide(NodeProgram.run(layer), Layer.provide(Transport.layerStdio, stdio))
    Effect.runForkWith(context)(program).addObserver((exit) =>
      report(`ended${Exit.isFailure(exit) ? `: ${Cause.pretty(exit.cause)}` : ""}`)
    )
  })

  return {
    id,
    isUp: () => running !== undefined,
    setReady: () => void (isReady = true),
    setRoom: (share) => void (capacity = share === Infinity ? share : Math.floor(usedBytes() * (1 + share))),
    restart,
    crash: Effect.sync(() => {
      running = undefined
      isReady = false
      held = undefined
      disk.crash()
      onCrash(id)
    }),
    pause: Effect.sync(() => void (held ??= [])),
    resume: Effect.sync(() => {
      const events = held ?? []
      held = undefined
      events.forEach((event) => event())
    }),
    setClock: (setting) => Effect.sync(() => clock.set(time.nowNanos(), setting)),
    disk: { isUsed: disk.isUsed, setFault: (fault) => disk.setFault(isReady ? fault : undefined) },
    failure: Effect.never,
    log: Effect.succeed([])
  }
}

const encoder = new TextEncoder()

/** Waits as long as this many characters take at a speed. */
const transfer = (characters: number, speed: number): Effect.Effect<void> =>
  speed === Infinity ? Effect.void : Effect.sleep((1000 * characters) / speed)

const slowStdout = ({ stdout }: Speeds, send: (line: string) => void) =>
  Sink.forEach((text: string | Uint8Array) => {
    const lines = String(text).split("\n").slice(0, -1)
    return stdout === Infinity
      ? Effect.sync(() => lines.forEach(send))
      : Effect.forEach(lines, (line) => Effect.map(transfer(line.length, stdout), () => send(line)), { discard: true })
  })

/** A write that does not fit fills the disk, and then fails. */
const limitedDisk = (
  fast: FileSystem.FileSystem,
  { disk, syncMillis }: Speeds,
  meter: Meter,
  freeBytes: () => number
): FileSystem.FileSystem => ({
  ...fast,
  open: (path, options) =>
    Effect.map(fast.open(path, options), (file) => ({
      ...file,
      sync: syncMillis === 0 ? file.sync : Effect.delay(file.sync, syncMillis),
      writeAll: (bytes) =>
        Effect.suspend(() => {
          meter.countWrite(bytes)
          const fitting = bytes.subarray(0, freeBytes())
          const rest = fitting.length < bytes.length ? Effect.fail(noSpace) : transfer(bytes.length, disk)
          return Effect.andThen(file.writeAll(fitting), rest)
        })
    }))
})

const noSpace = PlatformError.systemError({
  _tag: "Unknown",
  module: "FileSystem",
  method: "write",
  cause: Object.assign(new Error("ENOSPC: no space left on device"), { code: "ENOSPC" })
})
