/**
 * Runs programs of visitors where they can do no harm: in a worker of a sandboxed frame, which has an origin of its own
 * and a policy that forbids it the network.
 */
import type { Answer, Failed, Request } from "./Answer.ts"

/** How often the page checks for a heartbeat, and how long a silence makes it suspect an endless loop, in ms. */
const pause = 200
const patience = 1000

/**
 * A loop that takes some 50 ms, and longer on a computer that is slow or busy. Judging a long test takes sixteen times
 * as long, without a heartbeat.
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

const ignore = (): void => {}

/** Makes a runner with its own worker. With `isIdle`, the worker is loaded only when a run needs it. */
export const make = ({ isIdle = false } = {}) => {
  let frame: HTMLIFrameElement | undefined
  let port: Promise<MessagePort> | undefined
  let watch = 0
  let isBusy = false
  /** Handles the worker's answers about the current run. */
  let receive: (answer: Answer) => void = ignore

  /** Loads the worker, so that the first run begins at once. */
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

  /** Ends the current run. An idle worker is kept, so the next run starts at once. */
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

  /** Stops the previous run and starts another. `onAnswer` is called until there is a verdict or a failure. */
  const run = (request: Request, onAnswer: (answer: Answer) => void): void => {
    let scenario = "scenario" in request ? request.scenario : undefined
    const pass = (answer: Answer) => {
      scenario = answer.kind === "testing" ? answer.scenario : scenario
      onAnswer(answer)
    }
    // The same test runs once more, with a program that reports its loops.
    const findLoop = () => {
      let failure = neverEnded
      const end = () => onAnswer(failure)
      const note = (answer: Answer) => {
        // A run that was only slow may now reach its failure.
        failure = answer.kind === "looping" ? answer.failure : answer.kind === "failed" ? answer : neverEnded
        return answer.kind === "looping" || answer.kind === "progress" ? undefined : end()
      }
      start({ ...request, scenario: scenario!, search: "loop" }, note, end)
    }
    start(request, pass, findLoop)
  }

  /** Sends a request, and calls `onSilence` after it has stopped a worker whose heartbeats have ceased. */
  const start = (request: Request, onAnswer: (answer: Answer) => void, onSilence: () => void): void => {
    stop()
    isBusy = true
    let silence = 0
    let needed = 0
    const look = () => {
      silence += pause
      if (silence === patience) {
        // On a busy computer, a correct program also misses heartbeats. Measure the computer's speed before giving up.
        const worker = new Worker(URL.createObjectURL(new Blob([gauge], { type: "text/javascript" })))
        worker.addEventListener("message", ({ data }: MessageEvent<number>) => {
          // A visitor waits for this runner, unless it works in the background.
          needed = data * (isIdle ? 60 : 30)
          worker.terminate()
        })
        needed = Number.POSITIVE_INFINITY
      } else if (silence > Math.max(patience, needed)) {
        stop()
        onSilence()
      }
    }
    const asked = (receive = (answer) => {
      // An endless loop reports itself, which is no heartbeat.
      if (answer.kind === "looping") {
        return onAnswer(answer)
      }
      // The first heartbeat arrives once the worker is loaded.
      silence = 0
      clearInterval(watch)
      const isSearching = answer.kind === "testing" || (answer.kind === "moment" && !answer.isOver)
      if (answer.kind === "progress" || isSearching) {
        // Our own nodes always terminate.
        watch = "program" in request && request.program === undefined ? 0 : window.setInterval(look, pause)
      } else {
        isBusy = answer.kind === "judging" || answer.kind === "failed"
      }
      // A program that was stopped may have changed the worker's classes for good.
      void (answer.kind === "failed" && stop())
      onAnswer(answer)
    })
    void prepare().then((worker) => receive === asked && worker.postMessage(request))
  }

  return { prepare, stop, run }
}

/** The failure of a program in which no loop was found. */
const neverEnded: Failed = {
  kind: "failed",
  problem: "Your program never came to an end, and was stopped. Is there a loop that runs for ever?",
  log: []
}
