module kith.example/sdk/go

go 1.27.0

require (
	github.com/centrifugal/protocol v0.23.1
	github.com/golang-jwt/jwt/v5 v5.5.0
	github.com/gorilla/websocket v1.5.3
	github.com/standard-webhooks/standard-webhooks/libraries v1.4.2
	go.etcd.io/bbolt v1.5.1
	google.golang.org/protobuf v1.36.12
)

require golang.org/x/sys v0.51.0 // indirect
