/** Examples of requests and replies, for `glomers doc` and the templates of `glomers init`. */
import type { AnyRpc } from "../../../src/protocol/Rpc.ts"

/** The message id of all examples. */
const msg_id = 1

/** The body of a request. */
export const request = ({ documentation, type }: AnyRpc): object => ({
  type,
  msg_id,
  ...(documentation?.request as object | undefined)
})

/** The body of the reply to {@link request}. */
export const reply = ({ documentation, replyType }: AnyRpc): object => ({
  type: replyType,
  in_reply_to: msg_id,
  ...(documentation?.reply as object | undefined)
})
