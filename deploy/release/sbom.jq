# Makes a CycloneDX 1.6 document from [{name, sha256, purls}]. Each file of the release depends on the software that it carries.

def hex_value: ascii_downcase | explode | reduce .[] as $digit (0; 16 * . + $digit - (if $digit > 57 then 87 else 48 end));
def percent_decode: gsub("%(?<hex>..)"; [.hex | hex_value] | implode);

def library:
  {type: "library", "bom-ref": ., purl: .}
  + (capture("^pkg:(?:deb/)?[^/]+/(?<name>[^@]+)@(?<version>[^?]+)") | map_values(percent_decode));

def release_file:
  {type: "file", "bom-ref": .name, name, version: $version, hashes: [{alg: "SHA-256", content: .sha256}]};

{
  bomFormat: "CycloneDX",
  specVersion: "1.6",
  version: 1,
  metadata: {
    timestamp: (env.SOURCE_DATE_EPOCH | tonumber | todate),
    component: {
      type: "application",
      "bom-ref": "skiff",
      name: "skiff",
      version: $version,
      licenses: [{license: {id: "Apache-2.0"}}],
      properties: [{name: "skiff:commit", value: $commit}]
    }
  },
  components: (map(release_file) + (map(.purls[]) | unique | map(library))),
  dependencies: ([{ref: "skiff", dependsOn: map(.name)}] + map({ref: .name, dependsOn: .purls}))
}
