channels: [conda-forge]
dependencies:
  - openjdk=8.0.472
