/**
 * Runs programs of visitors where they can do no harm: in a worker of a sandboxed frame, which has an origin of its own
 * and a policy that forbids it the network.
 */
import type { Answer, Request } from "./Answer.ts"

/**
 * How often the page looks for a sign of life, and after how long without one it suspects an endless loop, in
 * milliseconds.
 */
const pause = 200
const patience = 1000

/**
 * A loop that takes some 50 ms, and longer on a computer that is slow or busy. Judging a long test takes sixteen times
 * as long, in silence.
 */
const gauge = `postMessage((() => {
  const began = performance.now()
  for (let i = 0; i < 1e8; i++);
  return performance.now() - began
})())`

const policy = "default-src 'none'; script-src 'unsafe-inline' 'unsafe-eval' blob:; worker-src blob:"

/** The page in the frame: it starts the worker, and passes messages on. */
const frameText = `<!doctype html>
<meta http-equiv="Content-Security-Policy" content="${policy}">
<script>
addEventListener("message", ({ data, ports: [port] }) => {
  const worker = new Worker(URL.createObjectURL(new Blob([data], { type: "text/javascript" })))
  worker.onmessage = ({ data }) => port.postMessage(data)
  worker.onerror = ({ message }) => port.postMessage({ kind: "failed", problem: message, log: [] })
  port.onmessage = ({ data }) => worker.postMessage(data)
}, { once: true })
</script>`

export interface Runner {
  /** Loads the worker, so that the first run begins at once. */
  prepare(): void
  /** Ends the current run, if there is one. An idle worker is kept, which makes the next run as fast as the last. */
  stop(): void
  /** Asks the worker, after stopping the run before. `onAnswer` is called until there is a verdict or a failure. */
  run(request: Request, onAnswer: (answer: Answer) => void): void
}

const ignore = (): void => {}

/** A worker of its own. With `isIdle` it is seldom needed, and not loaded before. */
export const make = ({ isIdle = false } = {}): Runner => {
  let frame: HTMLIFrameElement | undefined
  let port: Promise<MessagePort> | undefined
  let watch = 0
  let isBusy = false
  /** Takes what the worker says of the current run. */
  let receive: (answer: Answer) => void = ignore

  const prepare = (): Promise<MessagePort> => {
    port ??= new Promise((resolve) => {
      frame = document.createElement("iframe")
      frame.hidden = true
      frame.title = "Where your program runs"
      frame.setAttribute("sandbox", "allow-scripts")
      frame.srcdoc = frameText
      frame.addEventListener("load", () => {
        const { port1, port2 } = new MessageChannel()
        // A sandboxed frame has no origin that could be named.
        frame!.contentWindow!.postMessage(document.querySelector("#worker")!.textContent, "*", [port2])
        port1.addEventListener("message", ({ data }: MessageEvent<Answer>) => receive(data))
        port1.start()
        resolve(port1)
      })
      document.body.append(frame)
    })
    return port
  }

  const stop = (): void => {
    receive = ignore
    clearInterval(watch)
    if (isBusy) {
      isBusy = false
      frame?.remove()
      port = undefined
      void (isIdle || prepare())
    }
  }

  const run = async (request: Request, onAnswer: (answer: Answer) => void): Promise<void> => {
    stop()
    isBusy = true
    let silence = 0
    let needed = 0
    const look = () => {
      silence += pause
      if (silence === patience) {
        // A right program on a busy computer may be as silent as an endless loop.
        const worker = new Worker(URL.createObjectURL(new Blob([gauge], { type: "text/javascript" })))
        worker.addEventListener("message", ({ data }: MessageEvent<number>) => {
          // A visitor waits for this runner, unless it is the one in the background.
          needed = data * (isIdle ? 60 : 30)
          worker.terminate()
        })
        needed = Number.POSITIVE_INFINITY
      } else if (silence > Math.max(patience, needed)) {
        stop()
        const problem = "Your program never came to an end, and was stopped. Is there a loop that runs for ever?"
        onAnswer({ kind: "failed", problem, log: [] })
      }
    }
    const asked = (receive = (answer) => {
      // The first sign comes once the worker is loaded.
      silence = 0
      clearInterval(watch)
      const isSearching = "isOver" in answer && !answer.isOver
      if (answer.kind === "progress" || isSearching) {
        // Our own nodes always come to an end.
        watch = "program" in request && request.program === undefined ? 0 : window.setInterval(look, pause)
      } else {
        isBusy = answer.kind === "judging"
      }
      onAnswer(answer)
    })
    const worker = await prepare()
    if (receive === asked) {
      worker.postMessage(request)
    }
  }

  return {
    prepare: () => void prepare(),
    stop,
    run: (request, onAnswer) => void run(request, onAnswer)
  }
}
