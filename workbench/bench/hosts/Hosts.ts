/**
 * Three hosts on one machine: network namespaces with addresses of their own, connected to a switch. The kernel cuts
 * their links.
 */
import { Array, Effect } from "effect"
import { ChildProcess, ChildProcessSpawner } from "effect/process"

/** A place where programs run: one of the hosts, or the one that has the switch. */
export interface Host {
  readonly address: string
  /** Makes a command that runs on this host. */
  command(name: string, args: ReadonlyArray<string>, options?: ChildProcess.CommandOptions): ChildProcess.Command
}

/** Sets up the hosts until the scope ends, and touches nothing else of this machine. Fails without root or iproute2. */
export const make = Effect.gen(function* () {
  const spawner = yield* ChildProcessSpawner.ChildProcessSpawner
  const ip = Effect.fnUntraced(function* (line: string) {
    const code = yield* spawner.exitCode(ChildProcess.make("ip", line.split(" "), { stderr: "ignore" }))
    return yield* code === 0 ? Effect.void : Effect.fail(new Error(`ip ${line} ended with ${code}`))
  })
  const namespace = Effect.fnUntraced(function* (name: string, address: string) {
    const id = `glomers-${process.pid}-${name}`
    yield* Effect.acquireRelease(ip(`netns add ${id}`), () => Effect.ignore(ip(`netns del ${id}`)))
    yield* ip(`-n ${id} link set lo up`)
    const host: Host = {
      address,
      command: (command, args, options) => ChildProcess.make("ip", ["netns", "exec", id, command, ...args], options)
    }
    return { id, host }
  })

  const hub = yield* namespace("hub", "10.77.0.1")
  yield* ip(`-n ${hub.id} link add switch type bridge`)
  yield* ip(`-n ${hub.id} addr add ${hub.host.address}/24 dev switch`)
  yield* ip(`-n ${hub.id} link set switch up`)
  const hosts = yield* Effect.forEach(Array.range(0, 2), (index) =>
    Effect.gen(function* () {
      const { host, id } = yield* namespace(`n${index}`, `10.77.0.${index + 2}`)
      yield* ip(`-n ${hub.id} link add port${index} type veth peer name eth0 netns ${id}`)
      yield* ip(`-n ${hub.id} link set port${index} master switch up`)
      yield* ip(`-n ${id} addr add ${host.address}/24 dev eth0`)
      yield* ip(`-n ${id} link set eth0 up`)
      return host
    })
  )
  return {
    hub: hub.host,
    hosts,
    /** Cuts or restores the link between a host and the switch. */
    setLink: (index: number, state: "up" | "down") => ip(`-n ${hub.id} link set port${index} ${state}`)
  }
})

export interface Hosts extends Effect.Success<typeof make> {}
