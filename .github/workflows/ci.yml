# All checks are in .ci/run, so that a developer runs the same ones.
name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  checks:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
        with:
          # The checks of upgrades build earlier commits.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-java@v6
        with:
          distribution: temurin
          java-version: 25
          cache: maven
      # The scripts call mvn, so the wrapper's version must be first on the PATH.
      - run: echo "$(./mvnw -B -v | sed -n 's/^Maven home. //p')/bin" >>"$GITHUB_PATH"
      - run: .ci/conformance
      - run: .ci/run
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: test-reports
          path: '**/target/surefire-reports'
