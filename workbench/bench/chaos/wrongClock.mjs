// Preloaded by nodes whose clock is to be wrong, by this many milliseconds.
const skew = Number(process.env["CLOCK_SKEW"])
const now = Date.now
Date.now = () => now() + skew
