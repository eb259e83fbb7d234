package signin

import (
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// An account that has signed in through a team's identity provider has access only for the maximum session age after
// the provider last confirmed it. The limit belongs to the account, so no other credential or device avoids it. Nothing
// is signed out at the limit: devices keep their data, and continue when the provider confirms the user again.
//
// A timer has the sign-in service ask the provider long before the limit. Neither an outage nor a refusal shortens a
// session, because a provider also refuses when it has lost or expired its own tokens.

// ProviderChecks is the name of the journal consumer that asks providers.
const ProviderChecks = "provider_checks"

const (
	// checksPerAge is how often a provider is asked within its maximum session age.
	checksPerAge = 4
	// retryDivisor divides the time since the provider's last answer to get the delay of a retry.
	retryDivisor = 8
	// providerRetryFor is how long after the end of access an unreachable provider is still asked.
	providerRetryFor = 30 * day
)

// linksByEmail reports whether p proves a new external account whose provider has verified the user's email address.
func linksByEmail(v entity.Viewer, p *pb.VerifiedProof) bool {
	mail := &pb.Credential{Method: pb.Credential_MAIL, Name: p.Assertion.GetMailName()}
	return !owns(v, p) && owns(v, &pb.VerifiedProof{Credential: mail}) && len(listed(v)) < maxCredentials
}

// validAssertion returns what a team's provider says in p, or nil if that does not count for this account. Another
// external account can take over a session only if it meets rules and has an age. It could otherwise be a private one.
func validAssertion(v entity.Viewer, p *pb.VerifiedProof) *pb.ProviderAssertion {
	old := user.ProviderSession(v)
	if old == nil || old.Credential == p.Credential.Name || p.Assertion.GetHasRules() && p.Assertion.MaxAgeSeconds != 0 {
		return p.Assertion
	}
	return nil
}

// recordAssertion applies what a team's provider says in p, if anything.
func recordAssertion(tx *entity.Tx, p *pb.VerifiedProof) {
	said := validAssertion(tx, p)
	if said == nil || tx.Caller().Repeated {
		return
	}
	tx.Continue(&pb.SetProviderRolesRequest{Provider: p.Credential.Label, Roles: said.Roles})
	old := user.ProviderSession(tx)
	if said.MaxAgeSeconds == 0 {
		if old != nil {
			storeProviderSession(tx, nil)
		}
		return
	}
	session := newProviderSession(tx, p.Credential, said.At, said.MaxAgeSeconds)
	session.Provider = said.Provider
	session.RefreshToken = said.RefreshToken
	if said.RefreshToken == "" && old.GetCredential() == p.Credential.Name { // Some providers issue one only at the first sign-in.
		session.RefreshToken = old.GetRefreshToken()
	}
	storeProviderSession(tx, session)
	if session.RefreshToken != "" {
		scheduleProviderCheck(tx, time.Duration(said.MaxAgeSeconds)*time.Second/checksPerAge)
	}
}

// newProviderSession returns a session that starts at a time in Unix milliseconds. It ends early by token_leeway, for
// which an expired access token still works.
func newProviderSession(v entity.Viewer, c *pb.Credential, at int64, maxAgeSeconds uint32) *pb.ProviderSession {
	age := time.Duration(maxAgeSeconds) * time.Second
	return &pb.ProviderSession{
		Title:      c.Label,
		Credential: c.Name,
		CheckedAt:  at,
		Until:      time.UnixMilli(at).Add(max(age-entity.TokenLeeway.Of(v), age/2)).Truncate(time.Second).UnixMilli(),
	}
}

// storeProviderSession replaces the session. nil removes the limit.
func storeProviderSession(tx *entity.Tx, session *pb.ProviderSession) {
	own := user.Credentials.Edit(tx)
	own.ProviderSession = session
	user.Credentials.Put(tx, own)
}

// releaseFromProvider removes the limit and the provider's roles.
func releaseFromProvider(tx *entity.Tx) {
	tx.Continue(&pb.SetProviderRolesRequest{Provider: user.ProviderSession(tx).Title})
	storeProviderSession(tx, nil)
}

// applySessionAges follows a change of the configuration, which is unknown if ages is nil. It limits an account that
// used a provider before it had an age. It releases an account only if no provider has an age, so that replacing a
// provider does not readmit former members.
func applySessionAges(tx *entity.Tx, ages *pb.SessionAges) {
	if user.ProviderSession(tx) != nil {
		if ages != nil && len(ages.Providers) == 0 {
			releaseFromProvider(tx)
		}
		return
	}
	for _, p := range ages.GetProviders() {
		for _, c := range listed(tx) {
			if c.Method == pb.Credential_PROVIDER && c.Label == p.Title {
				storeProviderSession(tx, newProviderSession(tx, c, tx.Now().UnixMilli(), p.MaxAgeSeconds))
				return
			}
		}
	}
}

// beforeRemovingProvider lets only a server key remove the credential that limits the account. That releases the account.
func beforeRemovingProvider(tx *entity.Tx, c *pb.Credential) error {
	switch {
	case c.Name != user.ProviderSession(tx).GetCredential() || c.Method != pb.Credential_PROVIDER:
	case tx.Caller().Key() != "":
		releaseFromProvider(tx)
	case !tx.Caller().Repeated:
		return errProviderNotRemovable.With(c.Label)
	}
	return nil
}

func scheduleProviderCheck(tx *entity.Tx, delay time.Duration) {
	tx.TellAtAnonymous(nil, tx.Now().Add(max(delay, time.Second)), &pb.StartProviderCheckRequest{})
}

// startProviderCheck also schedules a retry, which a successful check replaces. It deletes a token that is no longer needed.
func startProviderCheck(tx *entity.Tx, _ *pb.StartProviderCheckRequest) (*pb.ProviderCheckAck, error) {
	session := user.Credentials.Edit(tx).ProviderSession
	switch {
	case session.GetRefreshToken() == "":
	case providerCredential(tx) == nil || !hasDevices(tx) || tx.Now().Sub(time.UnixMilli(session.Until)) > providerRetryFor:
		session.RefreshToken = ""
		storeProviderSession(tx, session)
	default:
		tx.EmitAnonymous(&pb.ProviderCheckDue{})
		scheduleProviderCheck(tx, tx.Now().Sub(time.UnixMilli(session.CheckedAt))/retryDivisor)
	}
	return &pb.ProviderCheckAck{}, nil
}

// providerCredential returns the credential of the provider session, or nil if the account no longer has it.
func providerCredential(v entity.Viewer) *pb.Credential {
	session := user.ProviderSession(v)
	if session == nil {
		return nil
	}
	return pb.FindCredential(listed(v), pb.Credential_PROVIDER, session.Credential)
}

func hasDevices(v entity.Viewer) bool {
	for range user.Devices.Scan(v, nil) {
		return true
	}
	return false
}

func getProviderSession(v *entity.View, _ *pb.GetProviderSessionRequest) (*pb.GetProviderSessionResponse, error) {
	return &pb.GetProviderSessionResponse{Session: user.ProviderSession(v)}, nil
}

// finishProviderCheck ignores the answer if a sign-in has replaced the token in the meantime.
func finishProviderCheck(tx *entity.Tx, req *pb.FinishProviderCheckRequest) (*pb.ProviderCheckAck, error) {
	session := user.Credentials.Edit(tx).ProviderSession
	c := providerCredential(tx)
	if c == nil || session.RefreshToken != req.UsedToken {
		return &pb.ProviderCheckAck{}, nil
	}
	session.RefreshToken = req.NextToken
	storeProviderSession(tx, session)
	if req.NextToken == "" {
		tx.Continue(&pb.SetProviderRolesRequest{Provider: session.Title})
	}
	recordAssertion(tx, &pb.VerifiedProof{Credential: c, Assertion: req.Assertion})
	return &pb.ProviderCheckAck{}, nil
}
