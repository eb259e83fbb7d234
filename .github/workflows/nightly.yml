name: Nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  nightly:
    uses: ./.github/workflows/make.yml
    with:
      # GitHub ends a job after six hours, so the simulations and the fuzzing are shorter than by default.
      arguments: nightly FOR=20m FUZZTIME=1m
      timeout-minutes: 360
  swift:
    uses: ./.github/workflows/make.yml
    with:
      arguments: interop ONLY=swift
      timeout-minutes: 90
