#!/bin/sh
# npm puts the Node 24 of the package `node` first on the PATH of its scripts. That binary cannot start on NixOS or
# Alpine, where it would hide a Node that can. This script is not JavaScript, because it has to run in that case.
link=node_modules/.bin/node
if [ -L $link ] && ! $link --version >/dev/null 2>&1; then
  echo "The Node 24 in node_modules cannot start on this system, so the Node on the PATH is used instead." >&2
  rm $link
fi
