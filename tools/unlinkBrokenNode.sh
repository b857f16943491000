#!/bin/sh
# npm puts the Node 26 of the package `node` first on the PATH of its scripts. That binary cannot start on NixOS, on
# Alpine or without libatomic, where it would hide a Node that can. This script is not JavaScript, because it has to
# run in that case.
link=node_modules/.bin/node
if [ -L $link ] && ! $link --version >/dev/null; then
  echo "The Node 26 in node_modules cannot start on this system, so the Node on the PATH is used instead." >&2
  # The workbench would otherwise continue on that binary.
  rm -f $link node_modules/node/bin/node
fi
