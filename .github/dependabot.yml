version: 2
updates:
  - package-ecosystem: npm
    directories: [/, /hack/site, /test/node-only/mutants]
    schedule: { interval: weekly }
    cooldown: { default-days: 7 }
    commit-message: { prefix: build, include: scope }
    groups:
      minor:
        update-types: [minor, patch]
    # The images run this Node.js. A person chooses its major version.
    ignore:
      - { dependency-name: "node-*64", update-types: ["version-update:semver-major"] }
      - { dependency-name: "@types/node", update-types: ["version-update:semver-major"] }
  - package-ecosystem: github-actions
    directory: /
    schedule: { interval: monthly }
    commit-message: { prefix: ci, include: scope }
    groups:
      actions:
        patterns: ["*"]
