allowBuilds:
  # This script of `swagger-ui-dist` would report each installation to its makers. `package.json` turns it off for npm.
  "@scarf/scarf": false
