package keyring

import (
	"encoding/json"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// wantCreate creates a keyring with one holder, and expects an error that contains want, or "<nil>".
func wantCreate(t *testing.T, h Holder, want string) {
	t.Helper()
	dir := t.TempDir()
	_, err := Create(t.Context(), dir, only(h))
	if !strings.Contains(fmt.Sprint(err), want) || Exists(dir) != (err == nil) {
		t.Errorf("Create with %v = %v, want %q and a keyring only on success", h, err, want)
	}
}

func TestCommandHolder(t *testing.T) {
	for script, want := range map[string]string{
		`if [ $0 = wrap ]; then base64; else base64 -d; fi`: "<nil>",

		"cat":    "did not encrypt",
		"base64": ErrWrongShare.Error(),
		"exit 3": "exit status 3",
		"yes":    "run sh wrap",
	} {
		wantCreate(t, commandHolder{"sh", "-c", script}, want)
	}
}

// TestTransitHolder uses a fake. `make interop ONLY=vault` tests against Vault.
func TestTransitHolder(t *testing.T) {
	var share string
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var in map[string]string
		switch err := json.NewDecoder(r.Body).Decode(&in); {
		case err != nil || r.Header.Get("X-Vault-Token") != "right":
			http.Error(w, `{"errors":["permission denied"]}`, http.StatusForbidden)
		case r.URL.Path == "/v1/transit/encrypt/kith":
			share = in["plaintext"]
			fmt.Fprint(w, `{"data":{"ciphertext":"vault:v1:x"}}`)
		case r.URL.Path == "/v1/transit/decrypt/kith" && in["ciphertext"] == "vault:v1:x":
			fmt.Fprintf(w, `{"data":{"plaintext":%q}}`, share)
		default:
			http.Redirect(w, r, "/v1/transit/encrypt/kith", http.StatusTemporaryRedirect)
		}
	}))
	defer server.Close()
	write := func(text string) string {
		path := filepath.Join(t.TempDir(), "file")
		wantErr(t, os.WriteFile(path, []byte(text), 0o600), nil)
		return path
	}
	ca := write(string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})))
	address := server.URL + "/v1/transit/"
	token := write("right\n")

	wantCreate(t, transitHolder{Transit: address, Key: "kith", TokenFile: token, CAFile: ca}, "<nil>")
	wantCreate(t, transitHolder{Transit: address, Key: "kith", TokenFile: write("wrong"), CAFile: ca}, "403 Forbidden: permission denied")
	wantCreate(t, transitHolder{Transit: address, Key: "moved", TokenFile: token, CAFile: ca}, "307")
	wantCreate(t, transitHolder{Transit: address, Key: "kith", TokenFile: token}, "certificate")
}
