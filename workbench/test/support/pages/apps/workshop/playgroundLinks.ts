/** Links to the eleven steps of the playground, which the workshop has replaced, with the checker's findings. */
export const playgroundLinks: ReadonlyArray<{ readonly hash: string; readonly finding?: string }> = [
  { hash: "#step=1&challenge=1&rate=2&time-limit=5&latency=100&network=ideal" },
  { hash: "#step=2&challenge=2&strategy=counter&rate=5&time-limit=10&latency=100&network=ideal" },
  { hash: "#step=3&challenge=3b&strategy=flood&rate=5&time-limit=10&latency=100&network=ideal&seed=27" },
  {
    hash: "#step=4&challenge=3b&strategy=flood&rate=5&time-limit=10&latency=100&network=ideal&seed=27&interventions=2.5+cut+n1+n2%2C+4.5+heal",
    finding: "lost"
  },
  {
    hash: "#step=5&challenge=3b&strategy=flood&rate=5&time-limit=10&latency=100&network=ideal&seed=27&interventions=2.5+cut+n0+n1%2C+4.5+heal"
  },
  {
    hash: "#step=6&challenge=3b&strategy=replicated&rate=5&time-limit=10&latency=100&network=ideal&seed=27&interventions=2.5+cut+n1+n2%2C+4.5+heal"
  },
  { hash: "#step=7&challenge=3e&time-limit=5" },
  {
    hash: "#step=8&challenge=4&strategy=crdt&rate=5&time-limit=10&latency=100&network=ideal&nemesis=&interventions=3+cut+n0%2C+4+crash+n0%2C+5+restart+n0%2C+6+heal",
    finding: "final-read-unacceptable"
  },
  {
    hash: "#step=9&challenge=4&strategy=crdt&rate=5&time-limit=10&latency=100&network=ideal&nemesis=&interventions=3+cut+n0%2C+4+crash+n0%2C+5+restart+n0%2C+6+heal&durability=synced"
  },
  {
    hash: "#step=10&challenge=6c&rate=10&time-limit=10&latency=100&network=ideal&key-count=2&nemesis=&consistency-models=serializable",
    finding: "G2-item"
  },
  {
    hash: "#step=11&challenge=6c&rate=10&time-limit=10&latency=100&network=ideal&key-count=2&nemesis=&consistency-models=serializable&strategy=raft&node-count=3&interventions=4+cut+n0",
    finding: "unavailable"
  }
]
