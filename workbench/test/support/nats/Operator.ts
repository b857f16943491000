/**
 * The files that `nsc` generates for a server with an operator: the server's configuration, and the credentials of a
 * user. The operator signs the token of the account, which signs that of the user
 * (https://docs.nats.io/running-a-nats-service/configuration/securing_nats/jwt).
 */
import { nkeys } from "@nats-io/transport-node"

/** Generates new keys each time. */
export const make = (): { readonly configuration: string; readonly credentials: string } => {
  const [operator, account, system, user] = [
    nkeys.createOperator(),
    nkeys.createAccount(),
    nkeys.createAccount(),
    nkeys.createUser()
  ]
  const limits = { subs: -1, data: -1, payload: -1, imports: -1, exports: -1, wildcards: true, conn: -1, leaf: -1 }
  const stores = { mem_storage: -1, disk_storage: -1, streams: -1, consumer: -1 }
  const [accountId, systemId] = [account.getPublicKey(), system.getPublicKey()]
  return {
    configuration: [
      `operator: ${token(operator, operator, { type: "operator", system_account: systemId })}`,
      `system_account: ${systemId}`,
      "resolver: MEMORY",
      "resolver_preload: {",
      `  ${accountId}: ${token(operator, account, { type: "account", limits: { ...limits, ...stores } })}`,
      `  ${systemId}: ${token(operator, system, { type: "account", limits })}`,
      "}"
    ].join("\n"),
    credentials: [
      "-----BEGIN NATS USER JWT-----",
      token(account, user, { type: "user", subs: -1, data: -1, payload: -1 }),
      "------END NATS USER JWT------",
      "",
      "-----BEGIN USER NKEY SEED-----",
      Buffer.from(user.getSeed()).toString(),
      "------END USER NKEY SEED------",
      ""
    ].join("\n")
  }
}

const token = (
  issuer: nkeys.KeyPair,
  subject: nkeys.KeyPair,
  nats: { readonly type: string; readonly [claim: string]: unknown }
): string => {
  const claims = {
    iss: issuer.getPublicKey(),
    sub: subject.getPublicKey(),
    name: nats.type,
    nats: { ...nats, version: 2 }
  }
  const text = [{ typ: "JWT", alg: "ed25519-nkey" }, claims].map((part) => base64(JSON.stringify(part))).join(".")
  return `${text}.${base64(issuer.sign(Buffer.from(text)))}`
}

const base64 = (data: string | Uint8Array): string => Buffer.from(data).toString("base64url")
