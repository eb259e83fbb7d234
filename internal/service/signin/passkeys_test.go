package signin

import (
	"bytes"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"slices"
	"testing"

	"github.com/go-webauthn/webauthn/protocol"
	"github.com/go-webauthn/webauthn/protocol/webauthncbor"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// passkey is a fake authenticator that, unlike a browser, signs any data. All instances have the same credential ID.
type passkey struct {
	key          ed25519.PrivateKey
	user, origin string
	flags        protocol.AuthenticatorFlags
	uses         uint32
	public       map[int]any // the public key in COSE format
	format       string      // the format of the empty attestation
}

const passkeyID = "sixteen bytes id"

func (k passkey) proof(t *testing.T, ceremony, challenge, options string) *pb.Proof {
	var asked struct{ Challenge string }
	must(t, json.Unmarshal([]byte(options), &asked))
	client := fmt.Appendf(nil, `{"type":"webauthn.%s","challenge":%q,"origin":%q}`, ceremony, asked.Challenge, k.origin)
	site, seen := sha256.Sum256([]byte("chat.example")), sha256.Sum256(client)
	data := binary.BigEndian.AppendUint32(append(site[:], byte(k.flags)), k.uses)
	public, err := webauthncbor.Marshal(k.public)
	must(t, err)
	made := slices.Concat(data, make([]byte, 17), []byte{byte(len(passkeyID))}, []byte(passkeyID), public)
	made[len(site)] |= byte(protocol.FlagAttestedCredentialData)
	attestation, err := webauthncbor.Marshal(map[string]any{"fmt": k.format, "attStmt": map[string]any{}, "authData": made})
	must(t, err)
	id := encoding.EncodeToString([]byte(passkeyID))
	answer, err := json.Marshal(map[string]any{"id": id, "rawId": id, "type": "public-key", "response": map[string]protocol.URLEncodedBase64{
		"clientDataJSON": client, "authenticatorData": data, "attestationObject": attestation,
		"userHandle": []byte(k.user), "signature": ed25519.Sign(k.key, slices.Concat(data, seen[:])),
	}})
	must(t, err)
	return &pb.Proof{Challenge: challenge, Answer: string(answer)}
}

func (a *app) makes(origin string) (passkey, *pb.AddCredentialRequest) {
	public, key, err := ed25519.GenerateKey(nil)
	must(a.t, err)
	k := passkey{
		key, a.tokens.UserId, origin, protocol.FlagUserPresent | protocol.FlagUserVerified, 0,
		map[int]any{1: 1, 3: -8, -1: 6, -2: []byte(public)}, "none",
	}
	return k, a.offers(k)
}

func (a *app) offers(k passkey) *pb.AddCredentialRequest {
	asked := a.do(&pb.NewPasskeyRequest{}).(*pb.NewPasskeyResponse)
	return &pb.AddCredentialRequest{Proof: k.proof(a.t, "create", asked.Challenge, asked.Options)}
}

func (a *app) signs(k passkey) *pb.Proof {
	asked := a.do(&pb.UsePasskeyRequest{}).(*pb.UsePasskeyResponse)
	return k.proof(a.t, "get", asked.Challenge, asked.Options)
}

func TestPasskey_BoundToOriginAndOwner(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	ann := fx.app().signIn(annMail)
	laptop := fx.app()
	eve := fx.stranger(1).signIn("eve@example.org")
	_, add := ann.makes("https://evil.example")
	ann.refused(add, entity.Denied)
	hers, add := ann.makes(page)
	ann.do(add)
	ann.do(&pb.SetPasswordRequest{Password: password, Second: true})
	his, add := eve.makes(page)
	eve.do(add)
	for _, change := range []func(*passkey){
		func(k *passkey) { k.origin = "https://evil.chat.example" },
		func(k *passkey) { k.key = his.key },
		func(k *passkey) { k.flags = protocol.FlagUserPresent },
		func(k *passkey) { k.user = "" },
	} {
		other := hers
		change(&other)
		laptop.refused(with(laptop.signs(other)), entity.Denied)
	}
	eve.refused(eve.second(eve.code(annMail), eve.signs(his)), entity.Denied)

	signed := with(laptop.signs(hers))
	laptop.finish(signed)
	laptop.inside(ann, true)
	ann.signOut(laptop)
	laptop.refused(signed, entity.Expired)
	hers.uses = 5
	laptop.finish(laptop.second(laptop.code(annMail), laptop.signs(hers)))
	// The signature counter has not increased, which indicates a cloned passkey.
	laptop.refused(with(laptop.signs(hers)), entity.Denied)
}

func TestPasskey_RejectsExpensiveKey(t *testing.T) {
	t.Parallel()
	eve := newFixture(t).app().signIn(annMail)
	rsa := func(bits int) map[int]any {
		return map[int]any{1: 3, 3: -257, -1: bytes.Repeat([]byte{0xff}, bits/8), -2: []byte{1, 0, 1}}
	}
	k, _ := eve.makes(page)
	k.public = rsa(8192)
	eve.refused(eve.offers(k), entity.Denied)
	k.public = rsa(4096)
	k.format = "packed" // This format would be rejected if the server verified the attestation.
	eve.do(eve.offers(k))
}
