#!/usr/bin/env node
import { echo, print } from "./echo.mjs"

print({ dest: "seq-kv", body: { type: "read", key: "total", msg_id: 1 } })
echo()
