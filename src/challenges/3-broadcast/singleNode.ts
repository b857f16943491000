/**
 * Broadcast on a single node, which only has to remember its values. A read returns every value that was acknowledged
 * before it. The values survive a crash only with `Durability` `synced`, and never reach another node.
 */
import { Layer } from "effect"
import type { RpcServer } from "../../protocol/Rpcs.ts"
import type { Node } from "../../services/Node.ts"
import * as Replicated from "../../services/replication/Replicated.ts"
import * as Topology from "../../services/replication/Topology.ts"
import type { Storage } from "../../services/storage/Storage.ts"
import type { StorageError } from "../../services/storage/StorageError.ts"
import * as GrowOnlySet from "../shared/GrowOnlySet.ts"
import { handlers, Values } from "./Values.ts"

export const layer: Layer.Layer<never, StorageError, RpcServer | Node | Storage> = Layer.provide(handlers, [
  Layer.effect(Values, Replicated.local("values", GrowOnlySet.fold)),
  Topology.layer(Topology.direct)
])
