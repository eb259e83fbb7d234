channels: [conda-forge]
dependencies:
  - vault=2.0.1
