/** Ends the process on a Node before 26. This file is JavaScript, because such a Node may not run TypeScript. */
if (parseInt(process.versions.node) < 26) {
  console.error(`glomers needs Node 26 or later, and this is Node ${process.versions.node}.`)
  process.exit(2)
}
