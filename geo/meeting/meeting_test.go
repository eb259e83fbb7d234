package meeting

import (
	"crypto/ecdh"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"os"
	"testing"
)

func TestDeriveWord_MatchesVectors(t *testing.T) {
	text, err := os.ReadFile("testdata/words.json")
	if err != nil {
		t.Fatal(err)
	}
	var vectors []struct {
		Note, Word, Again string
		Private           string `json:"a_private"`
		Theirs            string `json:"b_public"`
		Part              Part
		Bucket            uint64
	}
	if err := json.Unmarshal(text, &vectors); err != nil || len(vectors) == 0 {
		t.Fatal(err)
	}
	for _, v := range vectors {
		private, _ := hex.DecodeString(v.Private)
		theirs, _ := hex.DecodeString(v.Theirs)
		key, err := ecdh.X25519().NewPrivateKey(private)
		if err != nil {
			t.Fatal(err)
		}
		word, again, err := DeriveWord(key, theirs, v.Part)
		got := fmt.Sprintf("%x %x %d %v", word, again, word.Point(v.Part), err)
		want := fmt.Sprintf("%s %s %d <nil>", v.Word, v.Again, uint64(v.Part)*64+v.Bucket)
		if got != want {
			t.Errorf("%s: got %s, want %s", v.Note, got, want)
		}
	}
}

func TestDeriveWord_RejectsWeakKey(t *testing.T) {
	mine, _ := ecdh.X25519().NewPrivateKey([]byte("a private key of thirty-two byte"))
	for _, theirs := range [][]byte{make([]byte, 32), nil, make([]byte, 33)} {
		if _, _, err := DeriveWord(mine, theirs, 1); err == nil {
			t.Errorf("the key %x was accepted", theirs)
		}
	}
}
