package signin

import (
	"cmp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

const (
	// maxCredentials limits a user's credentials. It leaves room for a passkey on each device.
	maxCredentials = 24
	// maxLabelChars limits the length of a passkey name or password hint.
	maxLabelChars = 64
)

// listed returns the user's credentials, excluding single-use QR code approvals.
func listed(v entity.Viewer) []*pb.Credential {
	return slices.DeleteFunc(user.Credentials.Edit(v).Credentials, func(c *pb.Credential) bool { return c.Method == pb.Credential_OTHER_DEVICE })
}

func list(v *entity.View, _ *pb.ListCredentialsRequest) (*pb.ListCredentialsResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	resp := &pb.ListCredentialsResponse{Confirmed: confirmed(v), ResetAt: user.Credentials.Edit(v).ResetAt, NumberConfirmed: numberConfirmed(v)}
	if row, ok := newNumbers.Get(v); ok {
		resp.NewNumber = item(row.Credential)
	}
	for _, c := range listed(v) {
		resp.Credentials = append(resp.Credentials, item(c))
	}
	if c := anchor(v); c != nil {
		resp.Anchor = item(c)
	}
	resp.Former = warning(v)
	if row, ok := reclaims.Get(v); ok {
		resp.Reclaim = &pb.ReclaimItem{At: row.At, Here: row.Device == v.Caller().Device}
	}
	for key, d := range user.KnownDevices.Scan(v, nil) {
		if key == thisDevice(v) && user.OnProbation(v, d) {
			resp.TrustedAt = d.TrustedAt
		}
		if mayReviewDevice(v, d) {
			resp.Unusual = append(resp.Unusual, &pb.UnusualSignIn{DeviceId: key.Device, Entry: describeWarning(v, key, d.Unusual)})
		} else if reminded(v, key, d) {
			resp.Unusual = append(resp.Unusual, &pb.UnusualSignIn{DeviceId: key.Device, Entry: describeWarning(v, key, d.Reminder), Reminder: true})
		}
	}
	return resp, nil
}

func item(c *pb.Credential) *pb.CredentialItem {
	return &pb.CredentialItem{Id: c.Id, Method: c.Method, Label: c.Label, AddedAt: c.AddedAt}
}

func storeCredential(tx *entity.Tx, req *pb.StoreCredentialRequest) (*pb.StoreCredentialResponse, error) {
	c := req.Proved.Credential
	resp := &pb.StoreCredentialResponse{}
	if tx.Caller().Repeated && c.Method == pb.Credential_OTHER_DEVICE { // An approval by QR code is valid only for minutes.
		own := user.Credentials.Edit(tx)
		own.LastId++ // Later removals name credentials by ID.
		user.Credentials.Put(tx, own)
		return resp, nil
	}
	allowed := requireConfirmed
	if req.Present && (c.Method == pb.Credential_OTHER_DEVICE || replacesOnlyMethod(tx, req)) {
		allowed = requireTrusted
	}
	if err := cmp.Or(allowed(tx), requireNoReclaim(tx)); err != nil {
		return nil, err
	}
	if owns(tx, req.Proved) {
		storeEmail(tx, req.Proved)
		recordAssertion(tx, req.Proved)
		applyServerOverride(tx)
		return resp, nil
	}
	later, err := numberWaits(tx, req)
	if err := cmp.Or(err, user.Claim(tx, tx.Caller().User), validateCredential(tx, c), consumeProof(tx, req.Proved)); err != nil {
		return nil, err
	}
	switch {
	case later:
		beginNewNumber(tx, req)
	case c.Method == pb.Credential_OTHER_DEVICE:
		add(tx, c, req.Replaces)
	default:
		if len(listed(tx)) == 0 {
			setConfirmed(tx) // After the first credential, allow adding more without Confirm.
		}
		beforeAdding(tx, c)
		replace(tx, c, req.Replaces)
		applyServerOverride(tx)
		noteNumber(tx, req.Proved)
		storeEmail(tx, req.Proved)
	}
	return resp, nil
}

// replace adds c, and ends the confirmations, untrusted sign-ins and pending number change that may have
// relied on the previous credential.
func replace(tx *entity.Tx, c *pb.Credential, replaces string) {
	endConfirmations(tx)
	if !allowsMultiple(c.Method) {
		signOutProbationary(tx, c.Method)
	}
	if c.Method == pb.Credential_PHONE {
		dropNewNumber(tx)
	}
	add(tx, c, replaces)
}

// validateCredential returns an error if c cannot be added to the account.
func validateCredential(tx *entity.Tx, c *pb.Credential) error {
	switch all := listed(tx); {
	case utf8.RuneCountInString(c.Label) > maxLabelChars || strings.ContainsFunc(c.Label, unicode.IsControl):
		return errInvalidCredentialLabel.With(maxLabelChars)
	case allowsMultiple(c.Method) && len(all) >= maxCredentials:
		return errTooManyCredentials.With(maxCredentials)
	case slices.ContainsFunc(all, func(other *pb.Credential) bool { return other.Name == c.Name }),
		c.Method == pb.Credential_RECOVERY_MAIL && anchor(tx).GetName() == c.Name:
		return errRecoveryEmailNotDistinct
	case c.Method == pb.Credential_RECOVERY_MAIL && user.Credential(tx, pb.Credential_SECOND_PASSWORD) == nil:
		return errTwoStepVerificationNotEnabled
	}
	return nil
}

// allowsMultiple reports whether a user can have more than one credential of a kind.
func allowsMultiple(way pb.Credential_Method) bool {
	return way == pb.Credential_PASSKEY || way == pb.Credential_PROVIDER
}

// add stores a credential, replacing the existing one if its method allows only one. IDs order credentials
// by age: a replacement inherits its predecessor's ID, and a restored recovery credential gets its
// original ID back.
func add(tx *entity.Tx, c *pb.Credential, replaces string) {
	own := user.Credentials.Edit(tx)
	what := pb.SecurityEntry_CREDENTIAL_ADDED
	back := formerAnchor(tx).GetCredential()
	old := pb.FindCredential(own.Credentials, c.Method, "")
	if old != nil && !allowsMultiple(c.Method) {
		unlist(tx, own, old)
		what = pb.SecurityEntry_CREDENTIAL_REPLACED
	}
	if same(back, c) {
		c = proto.CloneOf(back)
		dropFormerAnchor(tx)
	} else {
		own.LastId++
		c = proto.CloneOf(c)
		c.Id = own.LastId
		c.AddedAt = tx.Now().UnixMilli()
		if old != nil && !allowsMultiple(c.Method) {
			c.Id = old.Id
		}
		if mine, _ := user.KnownDevices.Get(tx, thisDevice(tx)); !vouched(tx, mine) {
			c.AddedBy = tx.Caller().Device
		}
	}
	own.Credentials = append(own.Credentials, c)
	if c.Method.Leads() {
		tx.Tell(entity.Name(tx.Self().Tenant, c.Name), &pb.ClaimLoginNameRequest{Name: c.Name, Replaces: replaces, UserId: user.Accounts.Edit(tx).UserId})
	}
	changed(tx, own, c.Method, what)
}

// drop removes a credential, which may be nil.
func drop(tx *entity.Tx, c *pb.Credential) {
	if c == nil {
		return
	}
	if c.Method != pb.Credential_OTHER_DEVICE { // Whatever has removed it, a restore must not bring it back.
		account, _ := user.Accounts.Get(tx)
		tx.RepeatAfterRestore(entity.UserCaller(tx.Self().Tenant, account.GetUserId(), tx.Caller().Device), &pb.RemoveCredentialRequest{Id: c.Id})
	}
	own := user.Credentials.Edit(tx)
	unlist(tx, own, c)
	if c.Method == pb.Credential_SECOND_PASSWORD {
		unlist(tx, own, pb.FindCredential(own.Credentials, pb.Credential_RECOVERY_MAIL, ""))
	}
	changed(tx, own, c.Method, pb.SecurityEntry_CREDENTIAL_REMOVED)
}

// unlist removes c from own, releases its login name, and cancels any pending reset of it.
func unlist(tx *entity.Tx, own *pb.OwnCredentials, c *pb.Credential) {
	if c == nil {
		return
	}
	own.Credentials = slices.DeleteFunc(own.Credentials, func(other *pb.Credential) bool { return other.Id == c.Id })
	if c.Method == pb.Credential_SECOND_PASSWORD || c.Method == pb.Credential_PHONE && own.NumberOnly {
		own.ResetAt = 0
		own.NumberOnly = false
	}
	if c.Method.Leads() {
		account, _ := user.Accounts.Get(tx)
		barName(tx, c)
		tx.Tell(entity.Name(tx.Self().Tenant, c.Name), &pb.ReleaseNameRequest{Name: c.Name, UserId: account.UserId})
	}
}

func changed(tx *entity.Tx, own *pb.OwnCredentials, way pb.Credential_Method, what pb.SecurityEntry_What) {
	user.Credentials.Put(tx, own)
	if way != pb.Credential_OTHER_DEVICE {
		user.LogSecurityEvent(tx, &pb.SecurityEntry{What: what, Method: way})
		tx.Emit(&pb.CredentialsChanged{What: what})
	}
}

func remove(tx *entity.Tx, req *pb.RemoveCredentialRequest) (*pb.RemoveCredentialResponse, error) {
	if err := requireConfirmed(tx); err != nil {
		return nil, err
	}
	named := user.Profiles.Edit(tx).Username != ""
	before := canSignIn(tx, named)
	for _, c := range listed(tx) {
		if c.Id == req.Id {
			if err := beforeRemovingProvider(tx, c); err != nil {
				return nil, err
			}
			if own := user.Credentials.Edit(tx); c.Method == pb.Credential_PHONE && !numberConfirmed(tx) {
				own.NumberRemovedAt = tx.Now().UnixMilli()
				user.Credentials.Put(tx, own)
			}
			keepFormerAnchor(tx, c)
			drop(tx, c)
			applyServerOverride(tx)
			endConfirmations(tx)
			signOutProbationary(tx, c.Method)
		}
	}
	if before && !canSignIn(tx, named) && tx.Caller().Key() == "" {
		return nil, errLastSignInMethod
	}
	return &pb.RemoveCredentialResponse{}, nil
}

// canSignIn reports whether the user has a usable sign-in method. A password alone is usable only with a
// username.
func canSignIn(v entity.Viewer, hasUsername bool) bool {
	return slices.ContainsFunc(listed(v), func(c *pb.Credential) bool { return allowsSignIn(c, hasUsername) })
}

func allowsSignIn(c *pb.Credential, hasUsername bool) bool {
	return c.Method.Leads() || c.Method == pb.Credential_PASSKEY || c.Method == pb.Credential_PASSWORD && hasUsername
}

func beforeClaimName(tx *entity.Tx, _ *pb.ClaimNameRequest) error {
	_, err := entity.Ask[*pb.MayRenameResponse](tx, &pb.MayRenameRequest{})
	return err
}

func beforeDropName(tx *entity.Tx, req *pb.DropNameRequest) error {
	_, err := entity.Ask[*pb.MayRenameResponse](tx, &pb.MayRenameRequest{Drops: req.Username})
	return err
}

// mayRename treats the username as a credential if the user has a password, because they may need both to
// sign in.
func mayRename(v *entity.View, req *pb.MayRenameRequest) (*pb.MayRenameResponse, error) {
	switch {
	case v.Caller().Key() != "" || user.Credential(v, pb.Credential_PASSWORD) == nil:
		return &pb.MayRenameResponse{}, nil
	case req.Drops != "" && !canSignIn(v, false):
		return nil, errLastSignInMethod
	}
	return &pb.MayRenameResponse{}, requireConfirmed(v)
}

// nameLost removes a credential that another account has taken. A dormant account cannot be recovered with
// it afterward, because the number may have a new owner.
func nameLost(tx *entity.Tx, req *pb.LoginNameLostRequest) (*pb.LoginNameLostResponse, error) {
	for _, c := range user.Credentials.Edit(tx).Credentials {
		if c.Name == req.Name && c.Method.Leads() {
			if !dormant(tx) {
				keepFormerAnchor(tx, c)
			}
			drop(tx, c)
		}
	}
	return &pb.LoginNameLostResponse{}, nil
}

// onAccountErased releases an erased user's login names.
func onAccountErased(tx *entity.Tx, _ *pb.AccountErased) error {
	all := user.Credentials.Edit(tx).Credentials
	for _, f := range formerNames.Scan(tx, nil) {
		all = append(all, f.Credential)
	}
	for _, c := range all {
		if c.Method.Leads() {
			barName(tx, c)
			user.PropagateErasure(tx, entity.Name(tx.Self().Tenant, c.Name))
		}
	}
	return nil
}

// barName prevents a suspended or underage user from reusing a removed login name for a new
// account.
//
// The name keeps only a time, which is disclosed only to a caller who proves the credential. Bans and blocks do
// not carry over, because that would link every erased user to their next account.
func barName(tx *entity.Tx, c *pb.Credential) {
	if req := barFor(tx); req != nil {
		tx.Tell(entity.Name(tx.Self().Tenant, c.Name), req)
	}
}

// barFor returns the request that bars the user's login names, or nil unless the user is suspended
// or underage.
func barFor(v entity.Viewer) *pb.BarNameRequest {
	account, _ := user.Accounts.Get(v)
	age, _ := user.Ages.Get(v)
	switch until := user.AgeRefused(v, age.GetRefusedUntil()); {
	case account.GetSuspendedFor() != "":
		return &pb.BarNameRequest{}
	case until != 0:
		return &pb.BarNameRequest{Until: until}
	}
	return nil
}
