# The tests of `npm test`, on the Node of nixpkgs. Its checks of format, lint and types do not depend on that Node.
{
  runCommand,
  nodejs_26,
  nodeModules,
  source,
}:
runCommand "glomers-tests" { nativeBuildInputs = [ nodejs_26 ]; } ''
  export HOME=$TMPDIR CI=true
  mkdir glomers
  cd glomers
  cp -r --no-preserve=ownership ${source}/. .
  cp -r --no-preserve=ownership ${nodeModules}/node_modules node_modules
  chmod -R u+w .

  # A build has no /usr/bin/env.
  grep -rlI '^#!/usr/bin/env node' src test workbench |
    xargs sed -i '1s|^#!/usr/bin/env node|#!${nodejs_26}/bin/node|'

  node node_modules/vitest/vitest.mjs run --project unit
  touch $out
''
