version: 2
updates:
  - package-ecosystem: npm
    directory: /
    schedule: { interval: weekly }
    cooldown: { default-days: 7 }
    groups:
      # tools/test/jest replaces Jest's internal runtime, so these are reviewed on their own.
      jest:
        patterns: [jest, jest-*]
      compatible:
        update-types: [minor, patch]
  - package-ecosystem: github-actions
    directories: [/, /.github/actions/*]
    schedule: { interval: monthly }
  - package-ecosystem: gomod
    directories:
      [/e2e/clients/go, /e2e/agent/go-templates, /e2e/pki/go-zlint, /e2e/plugins/go, /e2e/security/go-gitleaks]
    schedule: { interval: monthly }
  - package-ecosystem: pip
    directories: [/e2e/clients/python, /e2e/document, /e2e/operations, /e2e/pki/python, /e2e/security]
    schedule: { interval: monthly }
