package ratchet

import (
	"maunium.net/go/mautrix/crypto/goolm/account"
	"maunium.net/go/mautrix/crypto/goolm/session"
	"maunium.net/go/mautrix/id"
)

// An Account holds a device's Olm identity and prekeys.
type Account struct{ keys account.Account }

// NewAccount generates an identity without prekeys.
func NewAccount() (*Account, error) {
	keys, err := account.NewAccount()
	if err != nil {
		return nil, err
	}
	return &Account{*keys}, nil
}

// MarshalText implements [encoding.TextMarshaler].
func (a *Account) MarshalText() ([]byte, error) { return pickle(a.keys.PickleLibOlm()) }

// UnmarshalText implements [encoding.TextUnmarshaler].
func (a *Account) UnmarshalText(text []byte) error { return unpickle(text, a.keys.UnpickleLibOlm) }

// CurveKey returns the public Curve25519 key.
func (a *Account) CurveKey() string { return string(a.keys.IdKeys.Curve25519.B64Encoded()) }

// SigningKey returns the public Ed25519 key.
func (a *Account) SigningKey() string { return string(a.keys.IdKeys.Ed25519.B64Encoded()) }

// Sign returns an Ed25519 signature.
func (a *Account) Sign(message []byte) (string, error) {
	signature, err := a.keys.Sign(message)
	return string(signature), err
}

// GenerateOneTimeKeys adds n keys. The account holds the newest 100.
func (a *Account) GenerateOneTimeKeys(n int) error { return a.keys.GenOneTimeKeys(uint(n)) }

// GenerateFallbackKey adds a key. The account holds the newest two.
func (a *Account) GenerateFallbackKey() error { return a.keys.GenFallbackKey() }

// Unpublished returns the prekeys that were generated since MarkPublished, by name.
func (a *Account) Unpublished() (oneTime, fallback map[string]string) {
	keys, _ := a.keys.OneTimeKeys() // It cannot fail.
	return keyStrings(keys), keyStrings(a.keys.FallbackKeyUnpublished())
}

func keyStrings(keys map[string]id.Curve25519) map[string]string {
	converted := map[string]string{}
	for name, key := range keys {
		converted[name] = string(key)
	}
	return converted
}

// MarkPublished empties Unpublished.
func (a *Account) MarkPublished() { a.keys.MarkKeysAsPublished() }

// A Message is an Olm ciphertext, in Matrix's JSON form.
type Message struct {
	Type int    `json:"type"`
	Body string `json:"body"`
}

// A Session is a double ratchet with one other device.
type Session struct{ ratchet session.OlmSession }

// StartSession returns a session with the device that has a Curve25519 key and a prekey.
func (a *Account) StartSession(curveKey, prekey string) (_ *Session, err error) {
	defer recoverTo(&err)
	started, err := a.keys.NewOutboundSession(id.Curve25519(curveKey), id.Curve25519(prekey))
	if err != nil {
		return nil, err
	}
	return &Session{*started.(*session.OlmSession)}, nil
}

// AcceptSession decrypts the first message of a session. Call ConsumePrekey once its sender is verified.
func (a *Account) AcceptSession(curveKey string, m Message) (_ *Session, plain []byte, err error) {
	defer recoverTo(&err)
	if id.OlmMsgType(m.Type) != id.OlmMsgTypePreKey {
		return nil, nil, errMalformed
	}
	accepted, err := a.keys.NewInboundSessionFrom(new(id.Curve25519(curveKey)), m.Body)
	if err != nil {
		return nil, nil, err
	}
	s := &Session{*accepted.(*session.OlmSession)}
	plain, err = s.Decrypt(m)
	return s, plain, err
}

// ConsumePrekey deletes the one-time key that a session has used, if any.
func (a *Account) ConsumePrekey(s *Session) error { return a.keys.RemoveOneTimeKeys(&s.ratchet) }

// MarshalText implements [encoding.TextMarshaler].
func (s *Session) MarshalText() ([]byte, error) { return pickle(s.ratchet.PickleLibOlm()) }

// UnmarshalText implements [encoding.TextUnmarshaler].
func (s *Session) UnmarshalText(text []byte) error { return unpickle(text, s.ratchet.UnpickleLibOlm) }

// Encrypt advances the ratchet. Store the session before the message leaves.
func (s *Session) Encrypt(plain []byte) (Message, error) {
	messageType, body, err := s.ratchet.Encrypt(plain)
	return Message{int(messageType), string(body)}, err
}

// Decrypt succeeds at most once for each message.
func (s *Session) Decrypt(m Message) (_ []byte, err error) {
	defer recoverTo(&err)
	return s.ratchet.Decrypt(m.Body, id.OlmMsgType(m.Type))
}

// WasStartedBy reports whether a message carries the keys that started this session.
func (s *Session) WasStartedBy(m Message) (matches bool) {
	defer recoverTo(new(error))
	if id.OlmMsgType(m.Type) != id.OlmMsgTypePreKey {
		return false
	}
	matches, err := s.ratchet.MatchesInboundSession(m.Body)
	return matches && err == nil
}
