package profiles

import (
	"strings"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/phonenumber"
	"kith.example/actors/policy"
	"kith.example/actors/user"
)

// nameNumber returns a username's entity number, ignoring case.
func nameNumber(t entity.Tenant, username string) uint64 { return entity.Name(t, username).ID }

// accountStatusUsername is reserved. Clients open the user's sanctions for it, as Telegram does.
const accountStatusUsername = "spambot"

var relaxedUsernames = policy.NewBool("relaxed_usernames", false, policy.Setting[bool]{
	Profiles: map[string]bool{"easemob": true},
	About: "allows Easemob-style usernames: 1 to 64 letters, digits, underscores, periods and hyphens, but not phone numbers. If false, " +
		"Telegram's rules apply: 5 to 32 letters, digits and underscores, starting with a letter."})

// claim runs on the username's entity.
func claim(tx *entity.Tx, req *pb.ClaimNameRequest) (*pb.ClaimNameResponse, error) {
	if err := validateNewName(tx, req.Username); err != nil {
		return nil, err
	}
	if !take(tx, &pb.NameOwner{UserId: tx.Caller().User}) {
		return nil, errUsernameTaken.With(req.Username)
	}
	tx.Tell(tx.Caller().Ref(), &pb.NameClaimedRequest{Username: req.Username})
	return &pb.ClaimNameResponse{}, nil
}

// isAvailable reports whether claimant, a user or a chat, has the username or may claim it.
func isAvailable(v entity.Viewer, claimant *pb.NameOwner) bool {
	owner, ok := owners.Get(v)
	return !ok || sameOwner(owner, claimant) || holdExpired(v, owner)
}

func sameOwner(a, b *pb.NameOwner) bool {
	return a.UserId == b.UserId && a.ConversationId == b.ConversationId
}

// take assigns the username to claimant. It returns false if the username is not available.
func take(tx *entity.Tx, claimant *pb.NameOwner) bool {
	if !isAvailable(tx, claimant) {
		return false
	}
	if owner, ok := owners.Get(tx); !ok || owner.Until != 0 {
		claimant.At = tx.Now().UnixMilli()
		owners.Put(tx, claimant)
	}
	return true
}

// giveUp releases the username and starts its reservation. It returns false unless claimant owns it.
func giveUp(tx *entity.Tx, claimant *pb.NameOwner) bool {
	owner := owners.Edit(tx)
	if !sameOwner(owner, claimant) || owner.Until != 0 {
		return false
	}
	owner.Until = tx.Now().Add(usernameHold).UnixMilli()
	owners.Put(tx, owner)
	return true
}

func signUp(tx *entity.Tx, req *pb.SignUpByNameRequest) (*pb.SignUpByNameResponse, error) {
	if _, err := claim(tx, &pb.ClaimNameRequest{Username: req.Username}); err != nil {
		return nil, err
	}
	tx.Tell(tx.Caller().Ref(), &pb.CreateAccountRequest{First: req.Password})
	return &pb.SignUpByNameResponse{}, nil
}

// usernameHold is how long a released username stays reserved for its former owner, as in Telegram.
const usernameHold = 30 * time.Minute

// holdExpired reports whether a released username is available again. A reservation that was stored while
// the clock was ahead counts as expired.
func holdExpired(v entity.Viewer, owner *pb.NameOwner) bool {
	left := time.UnixMilli(owner.Until).Sub(v.Now())
	return owner.Until != 0 && (left <= 0 || left > usernameHold)
}

// drop runs on the username's entity.
func drop(tx *entity.Tx, req *pb.DropNameRequest) (*pb.DropNameResponse, error) {
	if err := validateName(tx, req.Username); err != nil {
		return nil, err
	}
	return &pb.DropNameResponse{}, release(tx, &pb.NameDroppedRequest{Username: req.Username})
}

func replace(tx *entity.Tx, req *pb.ReplaceNameRequest) (*pb.ReplaceNameResponse, error) {
	return &pb.ReplaceNameResponse{}, release(tx, &pb.NameDroppedRequest{Username: req.Username, Replaced: true})
}

func release(tx *entity.Tx, told *pb.NameDroppedRequest) error {
	if !giveUp(tx, &pb.NameOwner{UserId: tx.Caller().User}) {
		return errUsernameNotOwned.With(told.Username)
	}
	tx.Tell(tx.Caller().Ref(), told)
	return nil
}

// find is open to every user, because usernames are public within a tenant. Minors are hidden from adult
// strangers.
func find(v *entity.View, req *pb.FindNameRequest) (*pb.FindNameResponse, error) {
	if err := validateName(v, req.Username); err != nil {
		return nil, err
	}
	owner, ok := owners.Get(v)
	if owner.GetConversationId() != 0 && owner.Until == 0 && v.Caller().User != "" { // Sign-ins and the operator look only for users.
		return &pb.FindNameResponse{ConversationId: owner.ConversationId}, nil
	}
	if !ok || owner.UserId == "" || owner.Until != 0 || isProtectedMinor(v, owner.UserId) {
		return nil, errUsernameNotFound.With(req.Username)
	}
	return &pb.FindNameResponse{UserId: owner.UserId}, nil
}

// isProtectedMinor reports whether userID is a minor and the caller is an adult stranger.
func isProtectedMinor(v *entity.View, userID string) bool {
	if v.Caller().User == "" { // An internal lookup for a sign-in or the operator.
		return false
	}
	return user.HiddenMinors(v, []string{userID})[userID]
}

// nameClaimed runs on the user who claimed a username, and releases their previous one.
func nameClaimed(tx *entity.Tx, req *pb.NameClaimedRequest) (*pb.NameClaimedResponse, error) {
	if err := user.Claim(tx, tx.Caller().User); err != nil {
		return nil, err
	}
	p := user.Profiles.Edit(tx)
	old := p.Username
	if old == req.Username {
		return &pb.NameClaimedResponse{}, nil
	}
	if old != "" && !strings.EqualFold(old, req.Username) {
		tx.Tell(entity.Name(tx.Self().Tenant, old), &pb.ReplaceNameRequest{Username: old})
		recordFormerName(tx, old)
	}
	p.Username = req.Username
	user.Profiles.Put(tx, p)
	tx.Emit(&pb.ProfileChanged{})
	return &pb.NameClaimedResponse{}, nil
}

// nameDropped clears the username in the user's profile, unless they already have a different one.
func nameDropped(tx *entity.Tx, req *pb.NameDroppedRequest) (*pb.NameDroppedResponse, error) {
	p := user.Profiles.Edit(tx)
	if !strings.EqualFold(p.Username, req.Username) {
		return &pb.NameDroppedResponse{}, nil
	}
	if req.Replaced { // The user switched back to this username in the meantime, so claim it again.
		tx.Tell(entity.Name(tx.Self().Tenant, p.Username), &pb.ClaimNameRequest{Username: p.Username})
	}
	recordFormerName(tx, p.Username)
	p.Username = ""
	user.Profiles.Put(tx, p)
	tx.Emit(&pb.ProfileChanged{})
	return &pb.NameDroppedResponse{}, nil
}

// recordFormerName logs a username change, and remembers the old username's entity so that erasure can
// clear its reservation.
func recordFormerName(tx *entity.Tx, username string) {
	user.AddDataLocation(tx, entity.Name(tx.Self().Tenant, username))
	user.LogSecurityEvent(tx, &pb.SecurityEntry{What: pb.SecurityEntry_USERNAME_CHANGED, Detail: username})
}

// onAccountErased releases an erased user's username.
func onAccountErased(tx *entity.Tx, _ *pb.AccountErased) error {
	if p, _ := user.Profiles.Get(tx); p.GetUsername() != "" {
		user.PropagateErasure(tx, entity.Name(tx.Self().Tenant, p.Username))
	}
	return nil
}

// validateName checks a username's syntax. A username that is in use stays valid if the policy becomes
// stricter.
func validateName(v entity.Viewer, name string) error {
	owner, owned := owners.Get(v)
	switch {
	case strings.EqualFold(name, accountStatusUsername):
		return errUsernameTaken.With(name)
	case owned && owner.Until == 0 && isRelaxedName(name):
	case !relaxedUsernames.Of(v):
		return validateStrictName(name)
	case strings.Contains(name, "@") || isNumber(name):
		return errUsernameIsContactInfo
	case !isRelaxedName(name):
		return errInvalidUsername.With(maxRelaxedUsername)
	}
	return nil
}

func isRelaxedName(name string) bool {
	const allowed = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.-"
	return name != "" && len(name) <= maxRelaxedUsername && strings.Trim(name, allowed) == ""
}

// isNumber reports whether name looks like a phone number, with or without a country code.
func isNumber(name string) bool {
	digits := strings.TrimLeft(strings.NewReplacer("_", "", ".", "", "-", "").Replace(name), "+0")
	return phonenumber.IsDigits(digits) && len(digits) >= phonenumber.MinDigits && len(digits) <= phonenumber.MaxDigits
}

func validateStrictName(name string) error {
	for i, r := range name {
		isAlpha := r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z'
		if !isAlpha && (i == 0 || r != '_' && (r < '0' || r > '9')) {
			return errInvalidUsernameCharacters
		}
	}
	if len(name) < minUsername || len(name) > maxUsername {
		return errInvalidUsernameLength.With(minUsername, maxUsername)
	}
	return nil
}
