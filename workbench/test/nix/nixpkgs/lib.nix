# The part of nixpkgs' lib that the flake uses, under the same names and with the same meanings.
let
  inherit (builtins)
    any
    listToAttrs
    mapAttrs
    stringLength
    substring
    ;

  nameValuePair = name: value: { inherit name value; };

  hasPrefix = prefix: text: substring 0 (stringLength prefix) text == prefix;

  within = folder: path: path == folder || hasPrefix "${folder}/" path;

  # Whether a path is in a file set or a folder, or leads to it.
  contains =
    set: path:
    if builtins.isFunction set then set path else within (toString set) path || within path (toString set);
in
{
  inherit listToAttrs nameValuePair;

  genAttrs = names: f: listToAttrs (map (name: nameValuePair name (f name)) names);

  mapAttrs' = f: set: listToAttrs (map (name: f name set.${name}) (builtins.attrNames set));

  importJSON = path: builtins.fromJSON (builtins.readFile path);

  fakeHash = "sha256-AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=";

  fetchers.proxyImpureEnvVars = [
    "http_proxy"
    "https_proxy"
    "ftp_proxy"
    "all_proxy"
    "no_proxy"
  ];

  licenses.mit.spdxId = "MIT";

  # A file set is a function here, which says whether a path belongs to the set.
  fileset = {
    unions = sets: path: any (set: contains set path) sets;

    difference = set: others: path: contains set path && !(others path && !within path (toString set));

    toSource =
      { root, fileset }:
      builtins.path {
        name = "source";
        path = root;
        filter = path: _: fileset path;
      };
  };
}
