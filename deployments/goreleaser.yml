# `make release` runs this as a dry run. .github/workflows/release.yml publishes a tag with it.
version: 2
project_name: witan
dist: bin/release

snapshot:
  version_template: "{{ .Env.VERSION }}"

# The packages come from `make packages`, so that a release has the ones that are tested.
before:
  hooks:
    - rm -rf bin/packages
    - make client-packages package-spring
    - make packages ARCH=amd64 VERSION={{ .Version }}
    - make packages ARCH=arm64 VERSION={{ .Version }}

builds:
  - &build
    id: witan
    binary: witan
    main: ./cmd/witan
    targets: [linux_amd64, linux_arm64, darwin_arm64]
    env: [CGO_ENABLED=0]
    flags: [-trimpath, "-pgo={{ .Env.PROFILE }}", "-tags={{ .Env.TAGS }}"]
    ldflags: [&ldflags "-s -w -X main.version={{ .Version }} -X main.commit={{ .Env.COMMIT }}"]
    mod_timestamp: "{{ .CommitTimestamp }}"
  - <<: *build
    id: witanctl
    binary: witanctl
    main: ./cmd/witanctl
    targets: [linux_amd64, linux_arm64, darwin_arm64, windows_amd64]
  # The same programs under etcd's names. They are files and not links, because playbooks copy them one by one.
  - {<<: *build, id: etcd, binary: etcd}
  - {<<: *build, id: etcdutl, binary: etcdutl}
  - <<: *build
    id: etcdctl
    binary: etcdctl
    main: ./cmd/witanctl
    ldflags: [*ldflags, -X main.defaultAPI=3]

archives:
  - id: witan
    ids: [witan, witanctl]
    wrap_in_directory: true
    allow_different_binary_count: true # Windows has only witanctl
    format_overrides: [{goos: windows, formats: [zip]}]
    builds_info: {owner: root, group: root}
    files:
      - src: bin/doc/archive # from `make packages`
        dst: .
        info: {owner: root, group: root, mtime: "{{ .CommitDate }}"} # no mode, so that scripts stay executable
      - src: bin/share
        dst: share
        info: &file {owner: root, group: root, mode: 0644, mtime: "{{ .CommitDate }}"}
  # Playbooks derive the folder's name from the version of etcd.
  - id: witan-etcd
    ids: [etcd, etcdctl, etcdutl]
    name_template: "witan-etcd_{{ .Version }}_{{ .Os }}_{{ .Arch }}"
    wrap_in_directory: "etcd-v{{ .Env.ETCD_RELEASE }}-{{ .Os }}-{{ .Arch }}"
    builds_info: {owner: root, group: root}
    files:
      - {src: LICENSE, info: *file}
      - {src: bin/doc/archive/NOTICES.txt, strip_parent: true, info: *file}

sboms:
  - artifacts: binary
    ids: [witan, witanctl]
    cmd: cyclonedx-gomod
    documents: ["{{ .Binary }}_{{ .Version }}_{{ .Os }}_{{ .Arch }}.cdx.json"]
    args: [bin, -json, -std, -version, "v{{ .Version }}", -output, $document, $artifact]

checksum:
  name_template: SHA256SUMS
  extra_files: [{glob: bin/packages/*}]

changelog:
  disable: true # CHANGELOG.md is written by hand

release:
  draft: true
  replace_existing_draft: true # from a run that failed
  prerelease: auto
  github: {owner: witan-kv, name: witan}
  extra_files: [{glob: bin/packages/*}]
