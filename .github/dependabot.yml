# Proposes updates of the pinned dependencies and actions. This file has not run on GitHub.
version: 2

updates:
  - package-ecosystem: npm
    directory: /
    schedule:
      interval: weekly
    # A compromised release is usually withdrawn within days.
    cooldown:
      default-days: 7
    # Each major version gets a pull request of its own.
    groups:
      bundled:
        dependency-type: production
        update-types: [minor, patch]
      development:
        dependency-type: development
        update-types: [minor, patch]
    ignore:
      # The types stay at the oldest supported version of Node.js.
      - dependency-name: '@types/node'
        update-types: ['version-update:semver-major']

  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: weekly
    cooldown:
      default-days: 7
    groups:
      actions:
        patterns: ['*']
