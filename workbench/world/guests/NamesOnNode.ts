/** The names that exist on Node. With them, a node in a browser tells a part of Node that it lacks from a typo. */

/** Whether Node has a built-in module of this name. */
export const hasModule = (specifier: string): boolean => modules.includes(specifier.replace(/^node:/, ""))

/**
 * Whether an object or a module, such as `console` or `node:util`, may have a member on Node. An owner that is not
 * listed here may have any member, and any owner may have an internal member.
 */
export const mayHave = (owner: string, key: string): boolean =>
  key.startsWith("_") || (members[owner]?.split(" ").includes(key) ?? true)

const modules = (
  "_http_agent _http_client _http_common _http_incoming _http_outgoing _http_server _tls_common _tls_wrap " +
  "assert assert/strict async_hooks buffer child_process cluster console constants crypto dgram " +
  "diagnostics_channel dns dns/promises domain events ffi fs fs/promises http http2 https inspector " +
  "inspector/promises module net os path path/posix path/win32 perf_hooks process punycode querystring readline " +
  "readline/promises repl sea sqlite stream stream/consumers stream/promises stream/web string_decoder sys test " +
  "test/reporters timers timers/promises tls trace_events tty url util util/types v8 vm wasi worker_threads zlib"
).split(" ")

/** The members of a socket and of a `PassThrough`. */
const ofStreams =
  "addListener address allowHalfOpen bufferSize bytesRead bytesWritten closed compose connect connecting cork " +
  "destroy destroySoon destroyed drop emit end errored eventNames every fd filter find flatMap forEach " +
  "getMaxListeners getTypeOfService isPaused iterator listenerCount listeners localAddress localFamily localPort " +
  "map off on once pause pending pipe prependListener prependOnceListener push rawListeners read readable " +
  "readableAborted readableBuffer readableDidRead readableEncoding readableEnded readableFlowing " +
  "readableHighWaterMark readableLength readableObjectMode readyState reduce ref remoteAddress remoteFamily " +
  "remotePort removeAllListeners removeListener resetAndDestroy resume server setDefaultEncoding setEncoding " +
  "setKeepAlive setMaxListeners setNoDelay setTimeout setTypeOfService some take toArray uncork unpipe unref " +
  "unshift wrap writable writableBuffer writableCorked writableEnded writableFinished writableHighWaterMark " +
  "writableLength writableNeedDrain writableObjectMode write"

const members: Readonly<Record<string, string>> = {
  "process.stdin": ofStreams,
  "process.stdout": ofStreams,
  "process.stderr": ofStreams,
  "stream.PassThrough": ofStreams,
  console:
    "Console assert clear context count countReset createTask debug dir dirxml error group groupCollapsed groupEnd " +
    "info log profile profileEnd table time timeEnd timeLog timeStamp trace warn",
  crypto: "getRandomValues randomUUID subtle",
  performance:
    "addEventListener clearMarks clearMeasures clearResourceTimings dispatchEvent eventLoopUtilization getEntries " +
    "getEntriesByName getEntriesByType mark markResourceTiming measure nodeTiming now onresourcetimingbufferfull " +
    "removeEventListener setResourceTimingBufferSize timeOrigin timerify toJSON",
  "import.meta": "dirname filename main resolve url",
  require: "cache extensions main resolve",
  "readline.Interface":
    "addListener clearLine close columns completer crlfDelay emit escapeCodeTimeout eventNames getCursorPos " +
    "getMaxListeners getPrompt history historyIndex historyManager historySize input isCompletionEnabled isFlushing " +
    "line listenerCount listeners off on once output pause prependListener prependOnceListener prompt question " +
    "rawListeners removeAllListeners removeListener resume setMaxListeners setPrompt setupHistoryManager tabSize " +
    "terminal write",
  "node:crypto":
    "Certificate Cipheriv Decipheriv DiffieHellman DiffieHellmanGroup ECDH Hash Hmac KeyObject Sign Verify " +
    "X509Certificate argon2 argon2Sync checkPrime checkPrimeSync constants createCipheriv createDecipheriv " +
    "createDiffieHellman createDiffieHellmanGroup createECDH createHash createHmac createMac createPrivateKey " +
    "createPublicKey createSecretKey createSign createVerify decapsulate diffieHellman encapsulate fips generateKey " +
    "generateKeyPair generateKeyPairSync generateKeySync generatePrime generatePrimeSync getCipherInfo getCiphers " +
    "getCurves getDiffieHellman getFips getHashes getMacs getRandomValues hash hkdf hkdfSync parsePKCS12 pbkdf2 " +
    "pbkdf2Sync privateDecrypt privateEncrypt prng pseudoRandomBytes publicDecrypt publicEncrypt randomBytes " +
    "randomFill randomFillSync randomInt randomUUID randomUUIDv7 rng scrypt scryptSync secureHeapUsed setEngine " +
    "setFips sign subtle timingSafeEqual verify webcrypto",
  "node:perf_hooks":
    "Performance PerformanceEntry PerformanceMark PerformanceMeasure PerformanceObserver " +
    "PerformanceObserverEntryList PerformanceResourceTiming constants createHistogram createSlidingWindowHistogram " +
    "eventLoopUtilization importHistogram monitorEventLoopDelay performance timerify",
  "node:readline":
    "Interface clearLine clearScreenDown createInterface cursorTo emitKeypressEvents moveCursor promises",
  "node:readline/promises": "Interface Readline createInterface",
  "node:stream":
    "Duplex EventEmitter EventEmitterAsyncResource PassThrough Readable Stream Transform Writable addAbortListener " +
    "addAbortSignal captureRejectionSymbol captureRejections compose defaultMaxListeners destroy duplexPair " +
    "errorMonitor finished getDefaultHighWaterMark getEventListeners getMaxListeners init isDestroyed isDisturbed " +
    "isErrored isReadable isWritable kMaxEventTargetListeners kMaxEventTargetListenersWarned listenerCount on once " +
    "pipeline promises setDefaultHighWaterMark setMaxListeners usingDomains",
  "node:timers": "clearImmediate clearInterval clearTimeout promises setImmediate setInterval setTimeout",
  "node:timers/promises": "scheduler setImmediate setInterval setTimeout",
  "node:util":
    "MIMEParams MIMEType TextDecoder TextEncoder aborted callbackify convertProcessSignalToExitCode debounce debug " +
    "debuglog deprecate diff format formatWithOptions getCallSites getSystemErrorMap getSystemErrorMessage " +
    "getSystemErrorName inherits inspect isArray isDeepStrictEqual isPartialDeepStrictEqual markPromiseAsHandled " +
    "parseArgs parseEnv promisify setTraceSigInt stripVTControlCharacters styleText throttle toUSVString " +
    "transferableAbortController transferableAbortSignal types"
}
