package staff

import (
	"slices"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// A token that a server key obtains looks like any other token of the user. An account therefore never has
// both: it loses its roles when a key gets a way to sign in, and gets none while a key's token may be valid. Marking
// the token would not work: every call and tell would have to carry the mark, and a new credential would shed it.

const (
	tokenMethod = "Users.Token"
	// keyTokenWindow covers a token from tokenMethod that lasts up to 24 hours, the precision of the
	// security log (1 hour), and clock skew.
	keyTokenWindow = 26 * time.Hour
)

// longKeyToken covers the tokens that outlast keyTokenWindow, and possibly the security log.
var longKeyToken = entity.OneRow[pb.LongKeyToken]()

// allowsSingleFactor reports whether the user can sign in with neither a passkey nor a second password. An
// account without credentials cannot: its tokens come from the tenant's own sign-in or from the operator.
func allowsSingleFactor(v entity.Viewer) bool {
	own, _ := user.Credentials.Get(v)
	return user.Credential(v, pb.Credential_SECOND_PASSWORD) == nil && slices.ContainsFunc(own.GetCredentials(), func(c *pb.Credential) bool {
		return c.Method != pb.Credential_PASSKEY && c.Method != pb.Credential_OTHER_DEVICE
	})
}

// mayHaveKeyToken reports whether a token that a server key issued for the user may still be valid.
func mayHaveKeyToken(v entity.Viewer) bool {
	since := v.Now().Add(-keyTokenWindow)
	for _, e := range user.SecurityLog.ScanAfter(v, nil, pb.SecurityEntryKey{Hour: entity.Hour(since), Number: uint64(since.UnixMilli())}) {
		if e.What == pb.SecurityEntry_APP_ACTED && e.Detail == tokenMethod {
			return true
		}
	}
	return false
}

func beforeActAsUser(tx *entity.Tx, req *pb.ActAsUserRequest) error {
	if life := time.Duration(req.TokenSeconds) * time.Second; life > 24*time.Hour {
		until := tx.Now().Add(life + time.Hour).UnixMilli() // The hour allows for clock skew.
		longKeyToken.Put(tx, &pb.LongKeyToken{Until: max(until, longKeyToken.Edit(tx).Until)})
	}
	if req.Method == tokenMethod {
		storeRoles(tx, nil, &pb.AuditEntry{Action: "staff.remove", Detail: "token issued"})
	}
	return nil
}

// beforeStoreCredential covers the approval of a QR code, which emits no CredentialsChanged.
func beforeStoreCredential(tx *entity.Tx, _ *pb.StoreCredentialRequest) error {
	removeRolesUnlessOwner(tx)
	return nil
}

func onCredentialsChanged(tx *entity.Tx, e *pb.CredentialsChanged) error {
	if e.What != pb.SecurityEntry_WHAT_UNSPECIFIED {
		removeRolesUnlessOwner(tx)
	}
	return nil
}

// removeRolesUnlessOwner removes the user's roles if a server key or another user changes their credentials.
func removeRolesUnlessOwner(tx *entity.Tx) {
	if by := tx.Caller(); by.Key() != "" || by.User != "" && by.Ref() != tx.Self() {
		storeRoles(tx, nil, &pb.AuditEntry{Action: "staff.remove", Detail: "credentials changed"})
	}
}
