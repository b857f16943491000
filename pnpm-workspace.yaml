# pnpm runs only the install scripts that are listed here. This one installs the Node 24 on which the workbench runs.
allowBuilds:
  node: true
