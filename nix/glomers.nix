# The bundled `glomers`: one program, the chunks that it loads, and the Node that runs it.
{
  lib,
  runCommand,
  nodejs_26,
  nodeModules,
}:
let
  src = lib.fileset.toSource {
    root = ../.;
    fileset = lib.fileset.unions [
      ../LICENSE
      ../package.json
      ../rolldown.config.ts
      ../src
      ../tools/build
      ../tsconfig.json
      (lib.fileset.difference ../workbench (
        lib.fileset.unions [
          ../workbench/bench
          ../workbench/test
          ../workbench/testbed
          ../workbench/verification
        ]
      ))
    ];
  };

  manifest = lib.importJSON ../package.json;
in
runCommand "glomers-${manifest.version}"
  {
    nativeBuildInputs = [ nodejs_26 ];

    meta = {
      inherit (manifest) description;
      license = lib.licenses.mit;
      mainProgram = "glomers";
    };
  }
  ''
    cp -r --no-preserve=mode ${src}/. .
    ln -s ${nodeModules}/node_modules node_modules
    node node_modules/rolldown/bin/cli.mjs --config rolldown.config.ts

    # Maelstrom starts this very file for each node, and nixpkgs' Maelstrom gives it a PATH without Node.
    sed -i '1s|^#!.*|#!${nodejs_26}/bin/node|' dist/glomers.mjs
    chmod +x dist/glomers.mjs

    mkdir -p $out/bin $out/lib $out/share/doc/glomers
    mv dist $out/lib/glomers
    ln -s ../lib/glomers/glomers.mjs $out/bin/glomers
    ln -s ../../../lib/glomers/LICENSES.txt $out/share/doc/glomers/LICENSES.txt

    PATH="" $out/bin/glomers --version
  ''
