package ratchet

import (
	"encoding/base64"
	"testing"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// A changed message never decrypts to another text, and never panics.
func FuzzDecrypt(f *testing.F) {
	ann := must(NewAccount())
	bob := must(NewAccount())
	if err := bob.GenerateFallbackKey(); err != nil {
		f.Fatal(err)
	}
	_, prekeys := bob.Unpublished()
	for _, prekey := range prekeys {
		message := must(must(ann.StartSession(bob.CurveKey(), prekey)).Encrypt([]byte("hello")))
		f.Add(must(base64.RawStdEncoding.DecodeString(message.Body)))
	}
	sender := must(NewGroupSender())
	receiver := must(NewGroupReceiver(sender.Key()))
	f.Add(must(base64.RawStdEncoding.DecodeString(must(sender.Encrypt([]byte("hello"))))))
	f.Fuzz(func(t *testing.T, data []byte) {
		body := base64.RawStdEncoding.EncodeToString(data)
		if _, plain, err := bob.AcceptSession(ann.CurveKey(), Message{Body: body}); err == nil && string(plain) != "hello" {
			t.Errorf("Olm has decrypted %q", plain)
		}
		if plain, err := receiver.Decrypt(body); err == nil && string(plain) != "hello" {
			t.Errorf("Megolm has decrypted %q", plain)
		}
		_, _ = NewGroupReceiver(body) // It must not panic.
	})
}
