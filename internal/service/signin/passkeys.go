package signin

import (
	"cmp"
	"encoding/json"
	"math/big"
	"net"

	"github.com/go-webauthn/webauthn/protocol"
	"github.com/go-webauthn/webauthn/protocol/webauthncose"
	"github.com/go-webauthn/webauthn/webauthn"

	"kith.example/actors/pb"
)

// maxPasskeyBytes limits a stored passkey. An RSA passkey with the longest possible ID takes 3 KB.
const maxPasskeyBytes = 8 << 10

// maxModulusBits limits RSA key size; real authenticators use 2,048 bits. Anyone can trigger a signature
// check, which would take 200 ms with the largest key that fits in maxPasskeyBytes.
const maxModulusBits = 4096

// relyingParty returns the tenant's WebAuthn relying party. It requires user verification (biometrics or a
// PIN), so a passkey counts as two factors.
func (rq *request) relyingParty() (*webauthn.WebAuthn, error) {
	config := &webauthn.Config{
		RPID: rq.host(), RPDisplayName: rq.host(), RPOrigins: []string{rq.url()},
		AuthenticatorSelection: protocol.AuthenticatorSelection{
			ResidentKey:        protocol.ResidentKeyRequirementRequired,
			RequireResidentKey: protocol.ResidentKeyRequired(),
			UserVerification:   protocol.VerificationRequired,
		},
	}
	for _, origin := range rq.PasskeyOrigins {
		if protocol.IsOpaqueOrigin(origin) {
			config.RPOpaqueOrigins = append(config.RPOpaqueOrigins, origin)
		} else {
			config.RPOrigins = append(config.RPOrigins, origin)
		}
	}
	party, err := webauthn.New(config)
	if err != nil || net.ParseIP(rq.host()) != nil {
		return nil, errPasskeysUnavailable
	}
	return party, nil
}

// webAuthnUser adapts an account to webauthn.User.
type webAuthnUser struct {
	account
	name string
}

func (k webAuthnUser) WebAuthnID() []byte          { return []byte(k.user) }
func (k webAuthnUser) WebAuthnName() string        { return k.name }
func (k webAuthnUser) WebAuthnDisplayName() string { return k.name }
func (k webAuthnUser) WebAuthnCredentials() (all []webauthn.Credential) {
	for _, c := range k.GetCredentials() {
		var key webauthn.Credential
		if c.Method == pb.Credential_PASSKEY && json.Unmarshal([]byte(c.Verifier), &key) == nil {
			all = append(all, key)
		}
	}
	return all
}

// ceremony returns the encrypted challenge and the JSON options for a WebAuthn registration or sign-in.
func (rq *request) ceremony(use pb.Ticket_Use, session *webauthn.SessionData, options any) (string, string, error) {
	kept, err := json.Marshal(session)
	if err != nil {
		return "", "", err
	}
	shown, err := json.Marshal(options)
	return rq.tickets.seal(rq.ticket(use, challenge(&pb.Credential{Method: pb.Credential_PASSKEY}), string(kept))), string(shown), err
}

// resume restores the WebAuthn session from a ticket that ceremony created.
func (rq *request) resume(t *pb.Ticket) (party *webauthn.WebAuthn, session webauthn.SessionData, err error) {
	if party, err = rq.relyingParty(); err == nil {
		err = json.Unmarshal([]byte(t.Notes[0]), &session)
	}
	return party, session, err
}

func (rq *request) usePasskey() (*pb.UsePasskeyResponse, error) {
	party, err := rq.relyingParty()
	if err != nil {
		return nil, err
	}
	resp := &pb.UsePasskeyResponse{}
	options, session, err := party.BeginDiscoverableLogin()
	if err == nil {
		resp.Challenge, resp.Options, err = rq.ceremony(pb.Ticket_PASSKEY, session, options.Response)
	}
	return resp, err
}

// checkPasskey verifies a WebAuthn assertion against a user's passkeys. If userID is empty, the
// assertion's user handle identifies the user.
func (rq *request) checkPasskey(t *pb.Ticket, answer, userID string) (signInAttempt, error) {
	party, session, err := rq.resume(t)
	if err != nil {
		return signInAttempt{}, err
	}
	signed, err := protocol.ParseCredentialRequestResponseBytes([]byte(answer))
	if err != nil {
		return signInAttempt{}, errPasskeyInvalid
	}
	at, err := rq.loadAccount(cmp.Or(userID, string(signed.Response.UserHandle)))
	if err != nil {
		return signInAttempt{}, err
	}
	key, err := party.ValidateDiscoverableLogin(func(_, _ []byte) (webauthn.User, error) { return webAuthnUser{account: at}, nil }, session, signed)
	if err != nil {
		return signInAttempt{}, errPasskeyInvalid
	}
	t.Proves.Credential.Name = rq.sealed("passkey", string(key.ID))
	t.Proves.Credential.Uses = signed.Response.AuthenticatorData.Counter
	return signInAttempt{user: at.user, first: t.Proves}, nil
}

func (rq *request) newPasskey(req *pb.NewPasskeyRequest) (*pb.NewPasskeyResponse, error) {
	party, err := rq.relyingParty()
	if err != nil {
		return nil, err
	}
	at, err := rq.loadAccount(rq.Caller.User)
	if err != nil {
		return nil, err
	}
	ring := webAuthnUser{at, cmp.Or(req.Name, at.user)}
	resp := &pb.NewPasskeyResponse{}
	options, session, err := party.BeginRegistration(ring, webauthn.WithExclusions(webauthn.Credentials(ring.WebAuthnCredentials()).CredentialDescriptors()))
	if err == nil {
		resp.Challenge, resp.Options, err = rq.ceremony(pb.Ticket_NEW_PASSKEY, session, options.Response)
	}
	return resp, err
}

// checkNewPasskey verifies a WebAuthn registration. It keeps only the data needed to verify signatures,
// and discards the authenticator's make and model.
func (rq *request) checkNewPasskey(t *pb.Ticket, answer string) (*pb.VerifiedProof, error) {
	party, session, err := rq.resume(t)
	if err != nil {
		return nil, err
	}
	made, err := protocol.ParseCredentialCreationResponseBytes([]byte(answer))
	if err != nil || !cheapToVerify(made.Response.AttestationObject.AuthData.AttData.CredentialPublicKey) {
		return nil, errPasskeyInvalid
	}
	// Ignore any attestation: none was requested, and its certificates could contain arbitrarily large
	// keys.
	made.Response.AttestationObject.Format = string(protocol.AttestationFormatNone)
	made.Response.AttestationObject.AttStatement = nil
	key, err := party.CreateCredential(webAuthnUser{account: account{user: rq.Caller.User}}, session, made)
	if err != nil {
		return nil, errPasskeyInvalid
	}
	public, err := json.Marshal(webauthn.Credential{ID: key.ID, PublicKey: key.PublicKey, Flags: key.Flags})
	if err != nil || len(public) > maxPasskeyBytes {
		return nil, errPasskeyInvalid
	}
	c := t.Proves.Credential
	c.Name = rq.sealed("passkey", string(key.ID))
	c.Verifier = string(public)
	c.Uses = key.Authenticator.SignCount
	return t.Proves, nil
}

// cheapToVerify reports whether a public key is valid, and its signatures are quick to check.
func cheapToVerify(public []byte) bool {
	key, err := webauthncose.ParsePublicKey(public)
	rsa, _ := key.(webauthncose.RSAPublicKeyData)
	return err == nil && new(big.Int).SetBytes(rsa.Modulus).BitLen() <= maxModulusBits
}
