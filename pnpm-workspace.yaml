# pnpm runs only the install scripts that are allowed here. That of `node` installs the Node 26 on which the workbench runs.
allowBuilds:
  node: true
  # This script of `swagger-ui-dist` would report each installation to its makers. `package.json` turns it off for npm.
  "@scarf/scarf": false
