#!/usr/bin/env node
import { NodeRuntime } from "glomers"
import { layer } from "./transfers.ts"

NodeRuntime.runMain(layer)
