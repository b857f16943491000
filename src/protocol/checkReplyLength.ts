import { Result } from "effect"
import { isLongerThan } from "./JsonText.ts"
import { maxContentLength } from "./Limits.ts"
import { MalformedRequest } from "./RpcError.ts"

/**
 * Returns the content of a reply, or `MalformedRequest` if it is too long to send. Call it before the request changes
 * any state, since that error tells the client that nothing has happened.
 */
export const checkReplyLength = <A>(content: A): Result.Result<A, MalformedRequest> =>
  isLongerThan(content, maxContentLength)
    ? Result.fail(new MalformedRequest({ text: `the reply would be longer than ${maxContentLength} characters` }))
    : Result.succeed(content)
