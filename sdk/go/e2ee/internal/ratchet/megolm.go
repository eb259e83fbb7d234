package ratchet

import "maunium.net/go/mautrix/crypto/goolm/session"

// A GroupSender is an outbound Megolm session. It cannot be stored, so a restored store never reuses its keys.
type GroupSender struct {
	ratchet *session.MegolmOutboundSession
}

// NewGroupSender generates a session.
func NewGroupSender() (*GroupSender, error) {
	s, err := session.NewMegolmOutboundSession()
	return &GroupSender{s}, err
}

// ID returns the session's ID.
func (s *GroupSender) ID() string { return s.ratchet.ID().String() }

// Key returns what decrypts the next message and all later ones.
func (s *GroupSender) Key() string { return s.ratchet.Key() }

// Count returns the number of messages that the session has encrypted.
func (s *GroupSender) Count() int { return int(s.ratchet.MessageIndex()) }

// Encrypt advances the ratchet.
func (s *GroupSender) Encrypt(plain []byte) (string, error) {
	ciphertext, err := s.ratchet.Encrypt(plain)
	return string(ciphertext), err
}

// A GroupReceiver is an inbound Megolm session.
type GroupReceiver struct{ ratchet session.MegolmInboundSession }

// NewGroupReceiver returns the session for the result of [GroupSender.Key].
func NewGroupReceiver(key string) (_ *GroupReceiver, err error) {
	defer recoverTo(&err)
	s, err := session.NewMegolmInboundSession([]byte(key))
	if err != nil {
		return nil, err
	}
	return &GroupReceiver{*s}, nil
}

// MarshalText implements [encoding.TextMarshaler].
func (r *GroupReceiver) MarshalText() ([]byte, error) { return pickle(r.ratchet.PickleLibOlm()) }

// UnmarshalText implements [encoding.TextUnmarshaler].
func (r *GroupReceiver) UnmarshalText(text []byte) error {
	return unpickle(text, r.ratchet.UnpickleLibOlm)
}

// ID returns the session's ID.
func (r *GroupReceiver) ID() string { return r.ratchet.ID().String() }

// Decrypt accepts a message any number of times.
func (r *GroupReceiver) Decrypt(ciphertext string) (plain []byte, err error) {
	defer recoverTo(&err)
	plain, _, err = r.ratchet.Decrypt([]byte(ciphertext))
	return plain, err
}
