// The programs in this folder import the library as a user's program does. This file lets them run from here too.
export * from "../../../../cli/commands/init/templates/js/maelstrom.mjs"
