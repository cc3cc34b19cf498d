# Searches for new faults with fresh seeds. These parts of .ci/campaign need neither root nor further programs.
name: Nightly

on:
  schedule:
    - cron: '17 1 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  campaign:
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    strategy:
      fail-fast: false
      matrix:
        parts:
          - tagged properties raft bugs
          - comparison
          - simulation
          - kills
          - histories migrations
          - heaps release packaging
          - sessions figures restarts
          - refusals suites
          - frameworks jlink repository staged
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
      - run: .ci/campaign ${{ matrix.parts }}
      # The log ends with a command that repeats each failure.
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: test-reports-${{ strategy.job-index }}
          include-hidden-files: true
          path: |
            **/target/surefire-reports
            .ci/seeds
