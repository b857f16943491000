/** The folder of stored runs. Files outside of it are never served. */
import { Context, Effect, ErrorReporter, FileSystem, Layer, Option, Path, Schema } from "effect"
import { HttpRouter, HttpServerRespondable, HttpServerResponse } from "effect/http"
import { orMissing } from "../../../plan/CannotRun.ts"

/**
 * Resolves the paths of requests. `locate` fails with a `Refusal` if the file does not exist or is outside of the
 * store: through `..`, an absolute path or a link.
 */
export class Store extends Context.Service<
  Store,
  {
    /** The folder as given by the user. */
    readonly name: string
    /** The real path of the folder. */
    readonly root: string
    readonly locate: (path: string) => Effect.Effect<string, Refusal>
  }
>()("glomers/cli/serve/Store") {
  static readonly layer = (folder: string) =>
    Layer.effect(
      Store,
      Effect.gen(function* () {
        const fileSystem = yield* FileSystem.FileSystem
        const path = yield* Path.Path
        const root = yield* fileSystem
          .realPath(folder)
          .pipe(Effect.mapError(orMissing(`${folder}: there is no such folder`)))
        return {
          name: folder,
          root,
          locate: Effect.fn("Store.locate")(function* (asked: string) {
            const missing = Refusal.notFound(`${asked} in the store`)
            const lexical = asked.includes("\0") ? Option.none() : path.resolveWithin(root, asked)
            const inside = yield* Effect.mapError(Effect.fromOption(lexical), () => missing)
            const real = yield* Effect.mapError(fileSystem.realPath(inside), () => missing)
            return real === root || real.startsWith(`${root}${path.sep}`) ? real : yield* missing
          })
        }
      })
    )
}

/** The `path` in the query of a request. Without it, the request is refused with `question`. */
export const queriedPath = (question: string) =>
  HttpRouter.schemaParams(Schema.Struct({ path: Schema.String })).pipe(
    Effect.mapBoth({ onSuccess: ({ path }) => path, onFailure: () => Refusal.invalid(question) })
  )

/** An error that is sent as the response `{ "error": … }`. */
export class Refusal extends Schema.TaggedError<Refusal>()("Refusal", { status: Schema.Int, text: Schema.String }) {
  // An error of the client, not of the server.
  override readonly [ErrorReporter.ignore] = true;

  [HttpServerRespondable.symbol]() {
    return Effect.succeed(HttpServerResponse.jsonUnsafe({ error: this.text }, { status: this.status }))
  }

  static readonly notFound = (what: string): Refusal => new Refusal({ status: 404, text: `There is no ${what}.` })

  static readonly invalid = (text: string): Refusal => new Refusal({ status: 400, text })
}
