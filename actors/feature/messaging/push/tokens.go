package push

import (
	"crypto/ecdh"
	"encoding/base64"
	"encoding/hex"
	"slices"
	"strings"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/user"
)

var (
	tokens  = entity.TableBy[pb.PushTokenKey]()
	holders = entity.OneRow[pb.PushHolder]()
)

const (
	// maxTokenBytes limits a token. The longest known tokens are Windows endpoints of about 600 bytes.
	maxTokenBytes = 2048
	// maxHostBytes is the length of the longest DNS name plus a port.
	maxHostBytes = 253 + len(":65535")
	// authBytes is the length of a subscription's authentication secret (RFC 8291).
	authBytes = 16
	// renewInterval limits how often an unchanged token is rewritten, since apps register on every start.
	renewInterval = day
)

func register(tx *entity.Tx, req *pb.RegisterPushRequest) (*pb.RegisterPushResponse, error) {
	if err := user.RequireSelf(tx); err != nil {
		return nil, err
	}
	device := tx.Caller().Device
	switch {
	case tx.Caller().Key() != "":
		return nil, errPushRequiresDevice
	case !user.Consented(tx, purpose):
		return nil, errPushConsentRequired
	case !user.Devices.Has(tx, pb.DeviceKey{Device: device}):
		return nil, user.ErrNotSignedIn
	}
	address, err := normalizeAddress(tx, req.Address)
	if err != nil {
		return nil, err
	}
	key := pb.PushTokenKey{Device: device, Holder: holderOf(tx, address)}
	row := &pb.PushToken{Provider: address.Provider, Service: service(address), RegisteredAt: tx.Now().UnixMilli(), Sealed: seal(tx, device, address)}
	oldKey, old := tokenOf(tx, device)
	switch same := slices.Equal(old.GetSealed(), row.Sealed); {
	case same && max(row.RegisteredAt-old.RegisteredAt, old.RegisteredAt-row.RegisteredAt) < renewInterval.Milliseconds():
		return &pb.RegisterPushResponse{}, nil
	case old != nil && oldKey != key:
		release(tx, oldKey, old) // Keep the queue: the device still shows its old notifications.
	}
	row.Turn = tx.Emit(&pb.PushRegistered{DeviceId: device})
	tokens.Put(tx, key, row)
	user.DataLocations.Put(tx, pb.DataLocationKey{Entity: key.Holder}, &pb.DataLocation{}) // Lets erasure find the PushHolder row even after the token expires.
	tellHolder(tx, key, &pb.ClaimPushTokenRequest{Turn: row.Turn})
	return &pb.RegisterPushResponse{}, nil
}

// normalizeAddress validates a push address and returns its canonical form. Errors never include any part
// of the address.
func normalizeAddress(v entity.Viewer, a *pb.PushAddress) (*pb.PushAddress, error) {
	switch {
	case !slices.Contains(providers(v), a.GetProvider()):
		return nil, errPushProviderUnsupported
	case len(a.Token) > maxTokenBytes:
		return nil, entity.ErrFieldTooLarge.With("address.token", maxTokenBytes)
	case a.Token == "" || strings.ContainsFunc(a.Token, func(r rune) bool { return r <= ' ' || r > '~' }):
		return nil, entity.ErrFieldInvalid.With("address.token", "must be a non-empty string of visible ASCII characters")
	case a.Provider == pb.PushAddress_WEB_PUSH:
		return acceptSubscription(v, a)
	case a.Provider == pb.PushAddress_FCM:
		return &pb.PushAddress{Provider: a.Provider, Token: a.Token, SystemDisplay: a.SystemDisplay}, nil
	case a.Provider != pb.PushAddress_APNS:
		return &pb.PushAddress{Provider: a.Provider, Token: a.Token}, nil
	}
	if _, err := hex.DecodeString(a.Token); err != nil { // The token is inserted into a URL.
		return nil, entity.ErrFieldInvalid.With("address.token", "must be hexadecimal for APNs")
	}
	if len(a.VoipToken) > maxTokenBytes {
		return nil, entity.ErrFieldTooLarge.With("address.voip_token", maxTokenBytes)
	}
	if _, err := hex.DecodeString(a.VoipToken); err != nil {
		return nil, entity.ErrFieldInvalid.With("address.voip_token", "must be hexadecimal for APNs")
	}
	return &pb.PushAddress{Provider: a.Provider, Token: strings.ToLower(a.Token), VoipToken: strings.ToLower(a.VoipToken)}, nil
}

// acceptSubscription validates the syntax of a Web Push subscription. The endpoint's IP address is checked
// later, when it is dialed.
func acceptSubscription(v entity.Viewer, a *pb.PushAddress) (*pb.PushAddress, error) {
	scheme := strings.HasPrefix(a.Token, "https://") || v.Policy().Push.PlainHTTP && strings.HasPrefix(a.Token, "http://")
	if host := service(a); !scheme || host == "" || len(host) > maxHostBytes || strings.ContainsAny(host, `@?%\`) || strings.Contains(a.Token, "#") {
		return nil, entity.ErrFieldInvalid.With("address.token", "must be an https:// URL for Web Push")
	}
	point, pointErr := base64.RawURLEncoding.DecodeString(strings.TrimRight(a.P256Dh, "="))
	auth, authErr := base64.RawURLEncoding.DecodeString(strings.TrimRight(a.Auth, "="))
	if _, err := ecdh.P256().NewPublicKey(point); err != nil || pointErr != nil || authErr != nil || len(auth) != authBytes {
		return nil, entity.ErrFieldInvalid.With("address.p256dh", "and address.auth must be the subscription's keys, in base64url")
	}
	text := base64.RawURLEncoding.EncodeToString
	return &pb.PushAddress{Provider: a.Provider, Token: a.Token, P256Dh: text(point), Auth: text(auth)}, nil
}

// providers returns the push providers that are available to the tenant.
func providers(g policy.Provider) []pb.PushAddress_Provider {
	all := []pb.PushAddress_Provider{pb.PushAddress_WEB_PUSH}
	offer := g.Policy().Push
	if offer.FCM {
		all = append(all, pb.PushAddress_FCM)
	}
	if offer.APNs {
		all = append(all, pb.PushAddress_APNS)
	}
	if offer.Webhook {
		all = append(all, pb.PushAddress_WEBHOOK)
	}
	return all
}

// service returns the host of a Web Push endpoint, or "" for other providers.
func service(a *pb.PushAddress) string {
	if a.Provider != pb.PushAddress_WEB_PUSH {
		return ""
	}
	_, rest, _ := strings.Cut(a.Token, "://")
	host, _, _ := strings.Cut(rest, "/")
	return strings.ToLower(host)
}

// holderOf returns the entity that tracks a token's owner. The "+" prefix prevents collisions with
// usernames.
func holderOf(v entity.Viewer, a *pb.PushAddress) pb.Entity {
	ref := entity.Name(v.Self().Tenant, "+"+hex.EncodeToString(v.KeyedHash("push holder", a.Provider.String(), a.Token)))
	return pb.Entity{Tenant: uint32(ref.Tenant), Kind: ref.Kind, Number: ref.ID}
}

// seal encrypts a push address with a key specific to this user and device.
func seal(v entity.Viewer, device string, a *pb.PushAddress) []byte {
	plain, err := a.MarshalVT()
	if err != nil {
		panic(err)
	}
	return entity.Seal(v, sealPurpose(v, device), plain)
}

// address returns the device's push address, or nil if it cannot be used. A token may have been registered
// before its provider needed the cross-border consent.
func (d device) address(v entity.Viewer) *pb.PushAddress {
	if !user.MayTransfer(v, purpose) {
		return nil
	}
	return open(v, d.id, d.token.Sealed)
}

// open decrypts the output of seal. It returns nil if the data is corrupt.
func open(v entity.Viewer, device string, sealed []byte) *pb.PushAddress {
	plain, ok := entity.Unseal(v, sealPurpose(v, device), sealed)
	address := &pb.PushAddress{}
	if !ok || address.UnmarshalVT(plain) != nil {
		return nil
	}
	return address
}

func sealPurpose(v entity.Viewer, device string) string {
	return "push token " + v.Self().String() + " " + device
}

// tokenOf returns the token of a device, or nil.
func tokenOf(v entity.Viewer, device string) (key pb.PushTokenKey, row *pb.PushToken) {
	for key, row = range tokens.Scan(v, pb.PushTokenByDevice(device)) {
		break
	}
	return key, row
}

func unregister(tx *entity.Tx, _ *pb.UnregisterPushRequest) (*pb.UnregisterPushResponse, error) {
	if err := user.RequireSelf(tx); err != nil {
		return nil, err
	}
	return &pb.UnregisterPushResponse{}, endTokenOf(tx, tx.Caller().Device)
}

// claimToken runs on a token's entity. A token identifies one app installation, so claiming it stops the
// previous user's notifications there, even if that user never signed out.
func claimToken(tx *entity.Tx, req *pb.ClaimPushTokenRequest) (*pb.ClaimPushTokenResponse, error) {
	old, held := holders.Get(tx)
	switch {
	case !req.Ended:
		if held {
			tx.Tell(entity.User(tx.Self().Tenant, old.UserId), &pb.PushTokenLostRequest{Holder: tx.Self().ID, Turn: old.Turn})
		}
		holders.Put(tx, &pb.PushHolder{UserId: req.UserId, Turn: req.Turn, At: tx.Now().UnixMilli()})
	case held && old.UserId == req.UserId && old.Turn == req.Turn:
		holders.Delete(tx)
	}
	return &pb.ClaimPushTokenResponse{}, nil
}

// tokenLost deletes a token, unless the user has since registered it again.
func tokenLost(tx *entity.Tx, req *pb.PushTokenLostRequest) (*pb.PushTokenLostResponse, error) {
	endTokens(tx, func(key pb.PushTokenKey, row *pb.PushToken) bool {
		return key.Holder.Number == req.Holder && row.Turn == req.Turn
	})
	return &pb.PushTokenLostResponse{}, nil
}

// onSignedIn also deletes the device's old token, which may have been registered with a stolen session.
func onSignedIn(tx *entity.Tx, e *pb.SignedIn) error {
	alertOtherDevices(tx, pb.PushNotice_SIGN_IN)
	return endTokenOf(tx, e.DeviceId)
}

// onDeviceAdded is the equivalent of onSignedIn for apps that issue their own access tokens.
func onDeviceAdded(tx *entity.Tx, e *pb.DeviceAdded) error {
	alertOtherDevices(tx, pb.PushNotice_SIGN_IN)
	return endTokenOf(tx, e.DeviceId)
}

func endTokenOf(tx *entity.Tx, device string) error {
	endTokens(tx, func(key pb.PushTokenKey, _ *pb.PushToken) bool { return key.Device == device })
	return nil
}

func onDeviceSignedOut(tx *entity.Tx, e *pb.DeviceSignedOut) error {
	if e.TokenReused {
		alertOtherDevices(tx, pb.PushNotice_TOKEN_REUSE)
	}
	return endUnlisted(tx)
}

func onDeviceForgotten(tx *entity.Tx, _ *pb.DeviceForgotten) error { return endUnlisted(tx) }

func endUnlisted(tx *entity.Tx) error {
	endTokens(tx, func(key pb.PushTokenKey, _ *pb.PushToken) bool {
		return !user.Devices.Has(tx, pb.DeviceKey{Device: key.Device})
	})
	return nil
}

// onConsentWithdrawn deletes all tokens. The other devices first get a last alert, so that an
// intruder cannot turn alerts off unnoticed; device.put deletes their tokens after it.
func onConsentWithdrawn(tx *entity.Tx, gone *pb.ConsentWithdrawn) error {
	if gone.Purpose == purpose.Name {
		endTokens(tx, func(key pb.PushTokenKey, _ *pb.PushToken) bool {
			return key.Device == tx.Caller().Device || !user.Devices.Has(tx, pb.DeviceKey{Device: key.Device})
		})
		alertOtherDevices(tx, pb.PushNotice_PUSH_OFF)
	}
	return nil
}

// endTokens deletes the tokens for which ends returns true, along with their queues.
func endTokens(tx *entity.Tx, ends func(pb.PushTokenKey, *pb.PushToken) bool) {
	any := false
	for key, row := range tokens.Scan(tx, nil) {
		if ends(key, row) {
			release(tx, key, row)
			dropQueue(tx, key.Device)
			any = true
		}
	}
	if any {
		tx.Emit(&pb.PushChanged{})
	}
}

func release(tx *entity.Tx, key pb.PushTokenKey, row *pb.PushToken) {
	tokens.Delete(tx, key)
	user.DataLocations.Delete(tx, pb.DataLocationKey{Entity: key.Holder})
	tellHolder(tx, key, &pb.ClaimPushTokenRequest{Turn: row.Turn, Ended: true})
}

func tellHolder(tx *entity.Tx, key pb.PushTokenKey, req *pb.ClaimPushTokenRequest) {
	account, _ := user.Accounts.Get(tx)
	req.UserId = account.GetUserId()
	tx.Tell(entity.Ref{Tenant: tx.Self().Tenant, Kind: key.Holder.Kind, ID: key.Holder.Number}, req)
}
