module kith.example/sdk/engine

go 1.27.0

require kith.example/sdk/go v0.0.0

replace kith.example/sdk/go => ../go
