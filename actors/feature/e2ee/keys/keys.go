// Package keys implements the key directory and the device mailboxes of end-to-end encryption. The server
// treats keys and envelopes as opaque. internal/service/mailbox splits the batch methods by recipient.
//
// keys.go stores identities, addresses.go registers and expires addresses, prekeys.go hands out one-time
// keys, and mailbox.go stores envelopes. conversations.go reports a user's addresses to their encrypted
// conversations.
//
// A device publishes its keys only once they are signed, so the server never parses or merges them.
package keys

import (
	"cmp"
	"time"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// Feature implements the Keys and Mailbox services.
var Feature = entity.Feature{Name: "keys", Parts: []entity.Part{
	entity.Query(status),
	entity.Command(setIdentity),
	entity.Query(get),
	entity.Query(lookup),
	entity.Query(previewToken),
	entity.Query(checkPreviewToken),

	entity.Command(publish),
	entity.Command(take),
	entity.Command(expire),
	entity.After(removeUnlisted[*pb.DeviceSignedOut]),
	entity.After(removeUnlisted[*pb.DeviceForgotten]),

	entity.Command(deliver),
	entity.Query(read),
	entity.Command(ack),
	entity.Query(pass),
	entity.Verify(pb.Kind_USER, checkMailboxes),

	entity.Before(beforeDialogJoined),
	entity.Before(beforeDialogSideChanged),
	entity.After(onDialogLeft),
	entity.Before(beforeSetDraft),
	entity.Command(announcePage),
}}

const (
	day = 24 * time.Hour

	// maxKeyBytes limits a key object. Signed device keys, the largest, are about 900 bytes.
	maxKeyBytes = 2 << 10
	// maxUsers limits the users in one Get. It is the size of the largest encrypted group.
	maxUsers = 100
)

func status(v *entity.View, _ *pb.KeyStatusRequest) (*pb.KeyStatusResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	identity, _ := user.Identities.Get(v)
	resp := &pb.KeyStatusResponse{
		Available: user.Encryption.Of(v), EncryptDirects: user.EncryptsDirects(v), Keys: keysOf(v, v.Caller().User), Secrets: identity.GetSecrets(),
		Limited: user.IsLimited(v),
	}
	resp.Address = addressOfDevice(v, v.Caller().Device)
	return resp, nil
}

func setIdentity(tx *entity.Tx, req *pb.SetIdentityRequest) (*pb.SetIdentityResponse, error) {
	if err := requireEnabled(tx); err != nil {
		return nil, err
	}
	if err := cmp.Or(
		validateKey("master_key", req.MasterKey, maxKeyBytes), validateKey("self_signing_key", req.SelfSigningKey, maxKeyBytes),
		validateKey("user_signing_key", req.UserSigningKey, maxKeyBytes), validateKey("secrets", string(req.Secrets), maxKeyBytes),
	); err != nil {
		return nil, err
	}
	switch old, exists := user.Identities.Get(tx); {
	case old.GetMasterKey() == req.MasterKey:
		return &pb.SetIdentityResponse{}, nil
	case exists && !req.Replace:
		return nil, errIdentityExists
	case exists:
		removeAddresses(tx, func(*pb.DeviceKeys) bool { return true })
		user.LogSecurityEvent(tx, &pb.SecurityEntry{What: pb.SecurityEntry_IDENTITY_REPLACED})
	}
	user.Identities.Put(tx, &pb.Identity{
		MasterKey: req.MasterKey, SelfSigningKey: req.SelfSigningKey, UserSigningKey: req.UserSigningKey, Secrets: req.Secrets,
	})
	announce(tx)
	return &pb.SetIdentityResponse{}, nil
}

func requireEnabled(tx *entity.Tx) error {
	if !user.Encryption.Of(tx) {
		return user.ErrEncryptionDisabled
	}
	return user.Claim(tx, tx.Caller().User)
}

func validateKey(field, value string, maxBytes int) error {
	switch {
	case value == "":
		return entity.ErrFieldRequired.With(field)
	case len(value) > maxBytes:
		return entity.ErrFieldTooLarge.With(field, maxBytes)
	}
	return nil
}

func get(v *entity.View, req *pb.GetKeysRequest) (*pb.GetKeysResponse, error) {
	if len(req.UserIds) > maxUsers {
		return nil, errTooManyKeyOwners.With(maxUsers)
	}
	asks := make([]*pb.LookupKeysRequest, len(req.UserIds))
	for i, id := range req.UserIds {
		if !entity.ValidUserID(id) {
			return nil, entity.ErrInvalidUserID.With("user_ids")
		}
		asks[i] = &pb.LookupKeysRequest{UserId: id}
	}
	resp := &pb.GetKeysResponse{}
	size := 0
	for _, a := range entity.AskAll[*pb.UserKeys](v, asks) {
		if a.Err != nil {
			return nil, a.Err
		}
		size += entity.EncodedSize(a.Reply)
		if size > entity.MaxPageBytes && len(resp.Users) > 0 {
			break
		}
		resp.Users = append(resp.Users, a.Reply)
	}
	return resp, nil
}

// lookup ignores privacy rules and blocks. Keys are public, and a different answer would reveal a block.
func lookup(v *entity.View, req *pb.LookupKeysRequest) (*pb.UserKeys, error) {
	return keysOf(v, req.UserId), nil
}

func keysOf(v entity.Viewer, id string) *pb.UserKeys {
	keys := &pb.UserKeys{UserId: id, MessagesErased: user.IsErased(v) && conversation.EraseMessages.Of(v)}
	identity, ok := user.Identities.Get(v)
	if !ok || user.IsErased(v) || user.RequireKnown(v, id) != nil {
		return keys
	}
	keys.MasterKey = identity.MasterKey
	keys.SelfSigningKey = identity.SelfSigningKey
	if v.Caller().User == id {
		keys.UserSigningKey = identity.UserSigningKey
	}
	for key, row := range addresses.Scan(v, nil) {
		keys.Devices = append(keys.Devices, &pb.UserKeys_Device{Address: key.Address, DeviceKeys: row.DeviceKeys})
	}
	return keys
}
