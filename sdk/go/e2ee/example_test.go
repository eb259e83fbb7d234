package e2ee_test

import (
	"context"
	"fmt"
	"log"
	"os"

	kith "kith.example/sdk/go"
	"kith.example/sdk/go/e2ee"
	"kith.example/sdk/go/e2ee/enginepb"
)

// A user's first device becomes ready by itself. Each later one needs the first one's recovery key.
func ExampleIn() {
	ctx := context.Background()
	client, err := kith.Open(ctx, kith.Options{URL: "https://chat.example.com", Token: os.Getenv("KITH_TOKEN"), Encryption: e2ee.In("keys")})
	if err != nil {
		log.Fatal(err)
	}
	defer client.Close()
	encryption := client.Encryption()
	for device := range encryption.Device().Watch(ctx) {
		if device.State == enginepb.DeviceStatus_LOCKED {
			err = encryption.Unlock(ctx, os.Getenv("RECOVERY_KEY"))
		}
		if device.State != enginepb.DeviceStatus_STARTING {
			break
		}
	}
	if err != nil {
		log.Print(err)
		return
	}
	fmt.Println(encryption.RecoveryKey(ctx))
}
