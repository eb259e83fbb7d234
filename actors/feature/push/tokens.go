package push

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/ecdh"
	"encoding/base64"
	"encoding/hex"
	"slices"
	"strings"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/policy"
	"kith/actors/user"
)

var (
	tokens  = entity.TableBy[pb.PushTokenKey]()
	holders = entity.OneRow[pb.PushHolder]()
)

const (
	// maxTokenBytes bounds a token. The longest are the endpoints of Windows, with about 600 bytes.
	maxTokenBytes = 2048
	// maxHostBytes is the longest name that DNS has, and a port.
	maxHostBytes = 253 + len(":65535")
	// authBytes is the length of the secret of a subscription (RFC 8291).
	authBytes = 16
	// renewInterval is how often the same token is written again. Apps register it at each start.
	renewInterval = day
)

func register(tx *entity.Tx, req *pb.RegisterPushRequest) (*pb.RegisterPushResponse, error) {
	if err := user.RequireSelf(tx); err != nil {
		return nil, err
	}
	device := tx.Caller().Device
	switch {
	case !user.Consented(tx, purpose):
		return nil, entity.Errorf(entity.Denied, "notifications need the consent push (Consents.Give)")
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
		release(tx, oldKey, old) // The queue stays: the device still shows what it was sent.
	}
	row.Turn = tx.Emit(&pb.PushRegistered{DeviceId: device})
	tokens.Put(tx, key, row)
	user.DataLocations.Put(tx, pb.DataLocationKey{Entity: key.Holder}, &pb.DataLocation{}) // The token may expire before the row of its holder does.
	tellHolder(tx, key, &pb.ClaimPushTokenRequest{Turn: row.Turn})
	return &pb.RegisterPushResponse{}, nil
}

// normalizeAddress returns an address in the one spelling in which it is stored. No error repeats any part of it.
func normalizeAddress(v entity.Viewer, a *pb.PushAddress) (*pb.PushAddress, error) {
	switch {
	case !slices.Contains(providers(v), a.GetProvider()):
		return nil, entity.Errorf(entity.Unsupported, "this server does not send notifications through this provider; Push.Get lists those that it has")
	case len(a.Token) > maxTokenBytes:
		return nil, entity.Errorf(entity.TooLarge, "a push token has at most %d bytes", maxTokenBytes)
	case a.Token == "" || strings.ContainsFunc(a.Token, func(r rune) bool { return r <= ' ' || r > '~' }):
		return nil, entity.Errorf(entity.Invalid, "a push token consists of visible ASCII characters")
	case a.Provider == pb.PushAddress_WEB_PUSH:
		return acceptSubscription(v, a)
	case a.Provider != pb.PushAddress_APNS:
		return &pb.PushAddress{Provider: a.Provider, Token: a.Token}, nil
	}
	if _, err := hex.DecodeString(a.Token); err != nil { // It becomes a part of a URL.
		return nil, entity.Errorf(entity.Invalid, "a token of APNs consists of hexadecimal digits")
	}
	return &pb.PushAddress{Provider: a.Provider, Token: strings.ToLower(a.Token)}, nil
}

// acceptSubscription checks the form of an endpoint. Where it leads is checked when it is dialled.
func acceptSubscription(v entity.Viewer, a *pb.PushAddress) (*pb.PushAddress, error) {
	scheme := strings.HasPrefix(a.Token, "https://") || v.Policy().Push.PlainHTTP && strings.HasPrefix(a.Token, "http://")
	if host := service(a); !scheme || host == "" || len(host) > maxHostBytes || strings.ContainsAny(host, `@?%\`) || strings.Contains(a.Token, "#") {
		return nil, entity.Errorf(entity.Invalid, "the endpoint of a subscription begins with https:// and a host")
	}
	point, pointErr := base64.RawURLEncoding.DecodeString(strings.TrimRight(a.P256Dh, "="))
	auth, authErr := base64.RawURLEncoding.DecodeString(strings.TrimRight(a.Auth, "="))
	if _, err := ecdh.P256().NewPublicKey(point); err != nil || pointErr != nil || authErr != nil || len(auth) != authBytes {
		return nil, entity.Errorf(entity.Invalid, "p256dh and auth must be the keys of the subscription, in base64url")
	}
	text := base64.RawURLEncoding.EncodeToString
	return &pb.PushAddress{Provider: a.Provider, Token: a.Token, P256Dh: text(point), Auth: text(auth)}, nil
}

// providers returns those through which the tenant can send.
func providers(g policy.Provider) []pb.PushAddress_Provider {
	all, offer := []pb.PushAddress_Provider{pb.PushAddress_WEB_PUSH}, g.Policy().Push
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

// service returns the host of an endpoint of Web Push, and nothing for other providers.
func service(a *pb.PushAddress) string {
	if a.Provider != pb.PushAddress_WEB_PUSH {
		return ""
	}
	_, rest, _ := strings.Cut(a.Token, "://")
	host, _, _ := strings.Cut(rest, "/")
	return strings.ToLower(host)
}

// holderOf returns the entity that knows who has a token. The plus keeps its name apart from all usernames.
func holderOf(v entity.Viewer, a *pb.PushAddress) pb.Entity {
	ref := entity.Name(v.Self().Tenant, "+"+hex.EncodeToString(v.KeyedHash("push holder", a.Provider.String(), a.Token)))
	return pb.Entity{Tenant: uint32(ref.Tenant), Kind: ref.Kind, Number: ref.ID}
}

// seal encrypts an address so that it opens only in the row of this user and device. A Step has no random numbers,
// so the nonce is a keyed hash of the address.
func seal(v entity.Viewer, device string, a *pb.PushAddress) []byte {
	plain, err := a.MarshalVT()
	if err != nil {
		panic(err)
	}
	box := cipherFor(v, device)
	nonce := v.KeyedHash("push nonce", v.Self().String(), device, string(plain))[:box.NonceSize()]
	return box.Seal(slices.Clone(nonce), nonce, plain, nil)
}

// open returns nil if the row is damaged.
func open(v entity.Viewer, device string, sealed []byte) *pb.PushAddress {
	box, address := cipherFor(v, device), &pb.PushAddress{}
	if len(sealed) < box.NonceSize() {
		return nil
	}
	plain, err := box.Open(nil, sealed[:box.NonceSize()], sealed[box.NonceSize():], nil)
	if err != nil || address.UnmarshalVT(plain) != nil {
		return nil
	}
	return address
}

func cipherFor(v entity.Viewer, device string) cipher.AEAD {
	block, err := aes.NewCipher(v.KeyedHash("push token", v.Self().String(), device))
	if err != nil {
		panic(err)
	}
	box, err := cipher.NewGCM(block)
	if err != nil {
		panic(err)
	}
	return box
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

// claimToken runs on the entity of a token. A token is one installation of an app, so whoever had it before must not be
// notified there any more, even if nobody has signed them out.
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

// tokenLost ends a token, unless the user has registered it again meanwhile.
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

// onDeviceAdded is onSignedIn for apps that issue their own tokens.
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

// endTokens deletes some of the user's tokens.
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
