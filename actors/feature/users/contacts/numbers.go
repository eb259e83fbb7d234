package contacts

import (
	"cmp"
	"encoding/binary"
	"strconv"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/phonenumber"
	"kith.example/actors/policy"
	"kith.example/actors/user"
)

// foundAfter hides the exact time at which a user signed up.
var foundAfter = policy.NewDuration("contact_appears_within", 6*time.Hour, policy.Setting[time.Duration]{Min: 0, Max: 30 * day,
	About: "is the maximum delay before a user can be found by a newly registered phone number. The delay is random, to hide when the " +
		"user signed up."})

var ownNumber = entity.OneRow[pb.OwnNumber]()

// beforeConnectDevice records the phone number in the device's token, and resumes the retries of
// unmatched contacts if they have paused. Both are rolled back if the device is rejected.
func beforeConnectDevice(tx *entity.Tx, req *pb.ConnectDeviceRequest) error {
	if req.PhoneNumber != 0 {
		recordVerifiedNumber(tx, tx.HashPhone(req.PhoneNumber), req.IssuedAt)
	}
	book, _ := books.Get(tx)
	if !hasAddressBook(tx) || book.LookAt > tx.Now().UnixMilli() {
		return nil
	}
	book = proto.CloneOf(book)
	scheduleRetry(tx, book)
	books.Put(tx, book)
	tx.Continue(&pb.LookUpNumbersRequest{})
	return nil
}

// onCredentialsChanged records the phone number of a user who uses the built-in sign-in.
func onCredentialsChanged(tx *entity.Tx, _ *pb.CredentialsChanged) error {
	if user.Credentials.Has(tx) {
		old, _ := ownNumber.Get(tx)
		recordVerifiedNumber(tx, user.Credential(tx, pb.Credential_PHONE).GetName(), max(tx.Now().Unix(), old.GetIssuedAt()+1))
	}
	return nil
}

// recordVerifiedNumber records the phone number from a token. It ignores tokens that are not newer than
// the last one recorded, because other devices may hold tokens with a previous number.
func recordVerifiedNumber(tx *entity.Tx, number string, issued int64) {
	old, _ := ownNumber.Get(tx)
	if issued <= old.GetIssuedAt() || number == old.GetNumber() {
		return
	}
	account, _ := user.Accounts.Get(tx)
	me := cmp.Or(account.GetUserId(), tx.Caller().User) // The caller may be the number's new owner rather than this user.
	if old.GetNumber() != "" {
		tx.Tell(entity.Name(tx.Self().Tenant, old.Number), &pb.ClaimNumberRequest{Number: old.Number, UserId: me})
	}
	replaceOwn(tx, number, issued)
	if number != "" {
		tx.Tell(entity.Name(tx.Self().Tenant, number), &pb.ClaimNumberRequest{Number: number, UserId: me, IssuedAt: issued})
	}
}

// replaceOwn sets or clears the user's phone number, and removes the old number from their profile.
func replaceOwn(tx *entity.Tx, number string, issued int64) {
	ownNumber.Put(tx, &pb.OwnNumber{Number: number, IssuedAt: issued})
	if p := user.Profiles.Edit(tx); p.PhoneNumber != "" {
		p.PhoneNumber = ""
		user.Profiles.Put(tx, p)
		tx.Emit(&pb.ProfileChanged{})
	}
}

// beforeChangeProfile prevents users from showing a phone number that they have not verified.
func beforeChangeProfile(tx *entity.Tx, req *pb.ChangeProfileRequest) error {
	if req.GetPhoneNumber() != "" && !isOwnNumber(&tx.View, req.GetPhoneNumber()) {
		return errProfilePhoneNotVerified
	}
	return nil
}

func ownsNumber(v *entity.View, req *pb.OwnsNumberRequest) (*pb.OwnsNumberResponse, error) {
	return &pb.OwnsNumberResponse{Yes: isOwnNumber(v, req.PhoneNumber)}, nil
}

func isOwnNumber(v *entity.View, number string) bool {
	own, _ := ownNumber.Get(v)
	digits, ok := phonenumber.Parse(number)
	return ok && v.HashPhone(digits) == own.GetNumber()
}

// claimNumber runs on the phone number's entity. Carriers reassign numbers, so the user with the most
// recently issued token wins.
//
// The server hashes numbers with its own key, because it could not look up a client's blind hash again later. That
// key is never rotated, because the numbers that a rehash needs are not stored.
func claimNumber(tx *entity.Tx, req *pb.ClaimNumberRequest) (*pb.ClaimNumberResponse, error) {
	resp := &pb.ClaimNumberResponse{}
	old, held := user.NumberHolders.Get(tx)
	lose := func(id string, issued int64) {
		tx.Tell(entity.User(tx.Self().Tenant, id), &pb.NumberLostRequest{Number: req.Number, IssuedAt: issued})
	}
	switch {
	case req.IssuedAt == 0:
		if old.GetUserId() == req.UserId {
			user.NumberHolders.Delete(tx)
		}
		return resp, nil
	case held && old.UserId != req.UserId && old.IssuedAt >= req.IssuedAt:
		lose(req.UserId, req.IssuedAt)
		return resp, nil
	case held && old.UserId != req.UserId:
		lose(old.UserId, old.IssuedAt)
	}
	from := tx.Now()
	if most := foundAfter.Of(tx); most > 0 {
		random := binary.BigEndian.Uint64(tx.KeyedHash("contact appears", req.Number, req.UserId, strconv.FormatInt(from.UnixMilli(), 10)))
		from = from.Add(time.Duration(random % uint64(most)))
	}
	user.NumberHolders.Put(tx, &pb.NumberHolder{UserId: req.UserId, IssuedAt: req.IssuedAt, From: from.UnixMilli()})
	return resp, nil
}

// onAccountErased releases an erased user's phone number.
func onAccountErased(tx *entity.Tx, _ *pb.AccountErased) error {
	if own, _ := ownNumber.Get(tx); own.GetNumber() != "" {
		user.PropagateErasure(tx, entity.Name(tx.Self().Tenant, own.Number))
	}
	return nil
}

func numberLost(tx *entity.Tx, req *pb.NumberLostRequest) (*pb.NumberLostResponse, error) {
	if old, _ := ownNumber.Get(tx); old.GetNumber() == req.Number && old.GetIssuedAt() == req.IssuedAt {
		replaceOwn(tx, "", old.IssuedAt) // Keep IssuedAt, so that the same token cannot claim the number again.
	}
	return &pb.NumberLostResponse{}, nil
}

// find runs on a phone number's entity. For an unregistered number it queries a nonexistent user, so that
// timing does not distinguish unregistered numbers from hidden ones.
func find(v *entity.View, req *pb.FindNumberRequest) (*pb.FindNumberResponse, error) {
	who := req.Number
	if holder, ok := user.NumberHolders.Get(v); ok && holder.From <= v.Now().UnixMilli() {
		who = holder.UserId
	}
	may, err := entity.Ask[*pb.MayFindNumberResponse](v, &pb.MayFindNumberRequest{UserId: who, OwnNumber: req.OwnNumber})
	if err != nil || !may.Yes {
		return &pb.FindNumberResponse{}, err
	}
	return &pb.FindNumberResponse{UserId: who, NewAccount: may.NewAccount}, nil
}

// mayFind runs on the user who owns the phone number.
func mayFind(v *entity.View, req *pb.MayFindNumberRequest) (*pb.MayFindNumberResponse, error) {
	saved := user.AddressBook.Has(v, pb.ImportedContactKey{Number: req.OwnNumber}) && hasAddressBook(v)
	may := user.May(v, user.Requester{Caller: v.Caller(), Saved: saved}, pb.PrivacyAction_FIND_BY_NUMBER)
	account, _ := user.Accounts.Get(v)
	return &pb.MayFindNumberResponse{
		Yes:        may.Allowed && account.GetUserId() == req.UserId,
		NewAccount: v.Now().Sub(time.UnixMilli(max(account.GetCreatedAt(), account.GetClaimedAt()))) < newAccountAge,
	}, nil
}
