package push

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/json"
	"encoding/pem"
	"math/big"
	"strings"
	"testing"

	"kith.example/actors/pb"
)

func fcmWithKey(t *testing.T, key, tokenURL string) FCM {
	account, err := json.Marshal(serviceAccount{"acme-1", "key-1", key, "push@acme-1.example", tokenURL})
	must(t, err)
	return FCM{Key: string(account)}
}

func TestKeys_LargePrimeIsRejectedBeforeParsing(t *testing.T) {
	three := big.NewInt(3)
	pkcs1, err := asn1.Marshal([]*big.Int{new(big.Int), three, three, three, new(big.Int).SetBit(three, maxRSABits/2, 1), three})
	must(t, err)
	pkcs8, err := asn1.Marshal([]any{0, pkix.AlgorithmIdentifier{Algorithm: asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 1, 1}}, pkcs1})
	must(t, err)
	for _, der := range [][]byte{pkcs1, pkcs8} {
		key := string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}))
		_, fcmErr := newFCM(nil, fcmWithKey(t, key, "https://example.org"))
		_, apnsErr := newAPNs(nil, APNs{Key: key})
		for _, err := range []error{fcmErr, apnsErr} {
			if err == nil || !strings.Contains(err.Error(), "must not exceed") {
				t.Errorf("got %v, want an error about the size", err)
			}
		}
	}
}

func TestKeys_InlineKeyCannotNamePrivateAddress(t *testing.T) {
	t.Parallel()
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	must(t, err)
	fx := newFixture(t, Config{FCM: fcmWithKey(t, inPEM(t, key), "https://127.0.0.1:1")}, nil)
	fx.register("bob", &pb.PushAddress{Provider: pb.PushAddress_FCM, Token: "bob:APA91"})
	fx.say(fx.direct("bob"), "hello")
	fx.until("the address is rejected", func() bool {
		return valueOf(fx.worker.metrics.attempts.WithLabelValues("acme", "fcm", "not_public")) > 0
	})
}
