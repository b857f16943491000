// Answers no echo, and logs what a thread in Python logs when it throws.
// `glomers test 1 --time-limit 2` finds never-succeeded.
import { serve } from "../serve.mjs"

const frame = '  File "/usr/lib/python3/json/encoder.py", line 258, in iterencode\n    return _iterencode(o, 0)\n'
const exception = "TypeError: Object of type set is not JSON serializable"
const traceback = `Exception in thread Thread-1:\nTraceback (most recent call last):\n${frame.repeat(6)}${exception}`

serve({ echo: () => new Promise(() => console.error(traceback)) })
