// Package devices tracks a user's signed-in devices. It creates the user when their first device
// connects.
package devices

import (
	"cmp"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// Feature registers the user entity kind and the Devices service.
var Feature = entity.Feature{Name: "devices", Parts: []entity.Part{
	entity.Kind(pb.Kind_USER, user.Kind),
	entity.Verify(pb.Kind_USER, user.Check),
	entity.Command(connect),
	entity.Command(signOut),
	entity.Query(list),
	entity.Query(requirements),
	entity.Before(beforeRecordUse),
	entity.After(onSignedIn),
	entity.After(onAccountErased),
	entity.After(recordSignOut),
}}

const day = 24 * time.Hour

// connect registers the caller's device. It writes nothing if nothing has changed and the
// device has already connected within the same hour, which is true of most connections.
func connect(tx *entity.Tx, req *pb.ConnectDeviceRequest) (*pb.ConnectDeviceResponse, error) {
	if err := user.RequireSelf(tx); err != nil {
		return nil, err
	}
	if endedByRestore(tx, req.IssuedAt) {
		return nil, errTokenPredatesRestore
	}
	if account, _ := user.Accounts.Get(tx); req.OwnToken && account.GetCreatedAt() == 0 {
		return nil, user.ErrNotSignedIn // The store was restored from a backup that predates the account.
	}
	if err := user.Claim(tx, tx.Caller().User); err != nil {
		return nil, err
	}
	if err := requireUnrevoked(tx, req.IssuedAt); err != nil {
		return nil, err
	}
	if user.ProviderSessionEnded(tx) {
		return nil, errSessionAgeReached
	}
	return register(tx, req)
}

// onSignedIn registers a device as soon as it receives tokens, so that it can be signed out before it
// connects.
func onSignedIn(tx *entity.Tx, in *pb.SignedIn) error {
	_, err := register(tx, &pb.ConnectDeviceRequest{Model: in.Model, Os: in.Os, App: in.App, OwnToken: true})
	return err
}

// beforeRecordUse keeps a device that stays connected from expiring. It writes at most once a day.
func beforeRecordUse(tx *entity.Tx, _ *pb.RecordUseRequest) error {
	key := pb.DeviceKey{Device: tx.Caller().Device}
	if key.Device == "" {
		return nil
	}
	if d := user.Devices.Edit(tx, key); d.ConnectedAt != 0 && tx.Now().Sub(time.UnixMilli(d.ConnectedAt)) >= day {
		d.ConnectedAt = tx.Now().Truncate(user.ConnectedAtPrecision).UnixMilli()
		user.Devices.Put(tx, key, d)
	}
	return nil
}

func register(tx *entity.Tx, req *pb.ConnectDeviceRequest) (*pb.ConnectDeviceResponse, error) {
	if err := user.ValidateDevice(req.Model, req.Os, req.Sdk, req.App, req.NetworkType, req.Carrier); err != nil {
		return nil, err
	}
	if !hasConnectedToday(tx) {
		tx.CountActiveUser()
	}
	extra, err := evictForDevice(tx, req.Os)
	if err != nil {
		return nil, err
	}
	return &pb.ConnectDeviceResponse{
		UserCreated: user.SignUp(tx),
		DeviceAdded: storeDevice(tx, req, extra),
		Required:    user.Required(tx).Proto(),
		Limited:     user.IsLimited(tx),
	}, nil
}

// hasConnectedToday reports whether any of the user's devices has connected since midnight UTC.
func hasConnectedToday(tx *entity.Tx) bool {
	midnight := tx.Now().Truncate(day).UnixMilli()
	if own, _ := user.Devices.Get(tx, pb.DeviceKey{Device: tx.Caller().Device}); own.GetConnectedAt() >= midnight {
		return true // A reconnect needs no scan.
	}
	for _, d := range user.Devices.Scan(tx, nil) {
		if d.ConnectedAt >= midnight {
			return true
		}
	}
	return false
}

func requirements(v *entity.View, _ *pb.RequirementsRequest) (*pb.RequirementsResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	account, _ := user.Accounts.Get(v)
	return &pb.RequirementsResponse{
		Requirements: user.Requirements(v), AccountEndsAt: account.GetLeavesAt(), SuspendedFor: account.GetSuspendedFor(), RunBy: v.Policy().RunBy,
	}, nil
}

// storeDevice stores the description of the caller's device, and reports whether the device is new.
func storeDevice(tx *entity.Tx, req *pb.ConnectDeviceRequest, extra bool) bool {
	id := tx.Caller().Device
	key := pb.DeviceKey{Device: id}
	row := &pb.Device{
		Model: req.Model, Os: req.Os, Sdk: req.Sdk, App: req.App, Extra: extra, SessionCutoff: entity.SessionCutoff(tx),
		AddedAt: tx.Now().UnixMilli(), ConnectedAt: tx.Now().Truncate(user.ConnectedAtPrecision).UnixMilli(),
	}
	if req.IssuedAt > tx.Now().Unix() {
		row.IssuedAt = req.IssuedAt
	}
	row.NetworkType, row.Carrier = user.AllowedNetwork(tx, req.NetworkType, req.Carrier)
	old, known := user.Devices.Get(tx, key)
	if !req.OwnToken && isDescribed(row) && !isDescribed(old) { // The built-in sign-in writes its own entry.
		user.LogSecurityEvent(tx, &pb.SecurityEntry{
			What: pb.SecurityEntry_SIGNED_IN, Detail: entity.DeviceName(row.Model, row.Os), NetworkType: row.NetworkType, Carrier: row.Carrier,
		})
	}
	if known {
		row.AddedAt = old.AddedAt
		row.IssuedAt = max(old.IssuedAt, row.IssuedAt)
		row.Login = old.Login
		row.City = old.City
		row.SignedIn = old.SignedIn
		if !isDescribed(row) { // Requests over HTTP do not describe the device.
			row.Model = old.Model
			row.Os = old.Os
			row.Sdk = old.Sdk
			row.App = old.App
			row.NetworkType, row.Carrier = user.AllowedNetwork(tx, old.NetworkType, old.Carrier)
		}
		if !proto.Equal(row, old) {
			user.Devices.Put(tx, key, row)
		}
		return false
	}
	row.SignedIn = &pb.DeviceSignIn{At: row.AddedAt, Method: pb.DeviceSignIn_TOKEN} // The built-in sign-in replaces it.
	user.Devices.Put(tx, key, row)
	tx.Emit(&pb.DeviceAdded{DeviceId: id, Model: req.Model, Os: req.Os, App: req.App})
	return true
}

// isDescribed reports whether the app has reported anything about the device. d may be nil.
func isDescribed(d *pb.Device) bool {
	return cmp.Or(d.GetModel(), d.GetOs(), d.GetSdk(), d.GetApp(), d.GetNetworkType(), d.GetCarrier()) != ""
}

func list(v *entity.View, _ *pb.ListDevicesRequest) (*pb.ListDevicesResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	resp := &pb.ListDevicesResponse{}
	for key, d := range user.Devices.Scan(v, nil) {
		resp.Devices = append(resp.Devices, &pb.DeviceItem{
			DeviceId: key.Device, Model: d.Model, Os: d.Os, Sdk: d.Sdk, App: d.App,
			AddedAt: d.AddedAt, ConnectedAt: d.ConnectedAt, City: d.City, NetworkType: d.NetworkType, Carrier: d.Carrier,
			SignedIn: d.SignedIn,
		})
	}
	return resp, nil
}
