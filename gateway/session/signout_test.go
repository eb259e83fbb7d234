package session

import (
	"slices"
	"testing"

	"github.com/centrifugal/protocol"
	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/ratelimit"
	"kith.example/gateway/wire"
)

// on connects one of ann's devices.
func (fc *fakeConn) on(device string) {
	fc.fx.t.Helper()
	fc.send(&protocol.Command{Id: fc.next(), Connect: &protocol.ConnectRequest{Token: "1 ann " + device}})
	fc.fx.settle()
	fc.got()
}

func TestSignOut_EndsDeviceSessions(t *testing.T) {
	for _, c := range []struct {
		out  proto.Message
		ends map[string]bool
	}{
		{&pb.DeviceSignedOut{DeviceId: "laptop"}, map[string]bool{"laptop": true}},
		{&pb.DeviceSignedOut{KeptDeviceId: "phone"}, map[string]bool{"laptop": true, "tablet": true}},
		{&pb.DeviceSignedOut{DeviceId: "watch"}, nil},
		{&pb.AccountErased{}, map[string]bool{"phone": true, "laptop": true, "tablet": true}},
	} {
		fx := newFixture(t)
		lines := map[string][]*fakeConn{}
		for _, device := range []string{"phone", "laptop", "laptop", "tablet"} {
			fc := fx.open(wire.JSON)
			fc.on(device)
			lines[device] = append(lines[device], fc)
		}
		bob := fx.open(wire.JSON)
		bob.connect("bob")
		ann := caller(1, "ann", "phone")
		before := fx.hub.SignOuts(ann)
		fx.emit(ann.Ref(), "ann", c.out)
		if fx.hub.SignOuts(ann) == before {
			t.Error("SignOuts did not change")
		}
		for device, all := range lines {
			for _, fc := range all {
				if c.ends[device] {
					expect(t, fc.got(), "close 4502")
				} else {
					expect(t, fc.got(), "u:ann #2 DeviceSignedOut")
				}
			}
		}
		expect(t, bob.got())
	}
}

// The device was registered before it was signed out, but its session is not connected
// yet.
func TestSignOut_WhileConnecting(t *testing.T) {
	fx := newFixture(t)
	fc := fx.open(wire.JSON)
	fc.send(fc.connectCommand("ann"))
	fc.rpc("Messages.Send", `{}`)
	fx.do() // The device is registered.
	fx.emit(caller(1, "ann", "phone").Ref(), "ann", &pb.DeviceSignedOut{DeviceId: "phone"})
	fx.settle()
	expect(t, fc.got(), "close 4502")
	for _, c := range fx.calls {
		if c.Method.Name == "Messages.Send" {
			t.Error("the commands that it had sent meanwhile were run")
		}
	}
}

func TestSignOut_Tokens(t *testing.T) {
	for _, c := range []struct {
		code entity.Code
		want string
	}{
		{entity.Unauthorized, "close 4502"},
		{entity.Expired, "error 109"}, // This code makes the SDK fetch a new token.
		{entity.Overloaded, "error 503"},
	} {
		fx := newFixture(t)
		connecting, connected := fx.open(wire.JSON), fx.open(wire.JSON)
		connected.connect("ann")
		fx.out = &entity.Error{Code: c.code, Msg: "no"}
		expect(t, connecting.connect("ann"), c.want)
		connected.send(&protocol.Command{Id: 9, Refresh: &protocol.RefreshRequest{Token: "1 ann phone"}})
		fx.settle()
		expect(t, connected.got(), c.want)
	}
}

// A session is closed if its user does not meet a tenant's requirement, whether this is detected on connect, on token
// refresh, or later.
func TestSession_EndsWhenUserIsRestricted(t *testing.T) {
	fx := newFixture(t)
	connecting := fx.open(wire.JSON)
	phone := fx.open(wire.JSON)
	laptop := fx.open(wire.JSON)
	bob := fx.open(wire.JSON)
	phone.connect("ann")
	laptop.on("laptop")
	bob.connect("bob")
	ann := caller(1, "ann", "phone")
	fx.out = &entity.Error{Code: entity.Restricted, Msg: "say when you were born"}
	expect(t, connecting.connect("ann"), "close 4503")
	phone.send(&protocol.Command{Id: 9, Refresh: &protocol.RefreshRequest{Token: "1 ann phone"}})
	fx.settle()
	expect(t, phone.got(), "close 4503")
	before := fx.hub.SignOuts(ann)
	fx.emit(ann.Ref(), "ann", &pb.UserRestricted{})
	expect(t, laptop.got(), "close 4503")
	expect(t, bob.got())
	if fx.hub.SignOuts(ann) == before {
		t.Error("SignOuts did not change, so HTTP would not notice it")
	}
}

// If a device signs itself out, the reply is the last thing that it receives.
func TestSignOut_OwnDeviceGetsReply(t *testing.T) {
	fx := newFixture(t)
	fx.reply = func(c *entity.Call) entity.Result {
		return entity.Result{Reply: &pb.SignOutDeviceResponse{DeviceIds: []string{"phone"}}}
	}
	fc := fx.open(wire.JSON)
	fc.connect("ann")
	fc.rpc("Devices.SignOut", `{"device_id":"phone"}`)
	fx.settle()
	fx.emit(caller(1, "ann", "phone").Ref(), "ann", &pb.DeviceSignedOut{DeviceId: "phone"})
	expect(t, fc.got(), `result {"device_ids":["phone"]}`, "close 4502")
}

// A thief opens as many sessions as possible. That must not close the sessions of the
// user's other devices.
func TestSession_OneDeviceCannotEvictOthers(t *testing.T) {
	fx := newFixture(t)
	MaxSessions.Set(&fx.policy, 4)
	open := func(device string) *fakeConn {
		fc := fx.open(wire.JSON)
		fc.on(device)
		return fc
	}
	tablet := open("tablet")
	var his []*fakeConn
	for range 6 {
		his = append(his, open("laptop"))
	}
	phone := open("phone")
	expect(t, tablet.got())
	expect(t, phone.got())
	for i, fc := range his {
		if i < 4 {
			expect(t, fc.got(), "close 3504")
		} else {
			expect(t, fc.got())
		}
	}
}

// All of a user's devices share one rate limit. The user must be able to sign out a stolen device even if that device
// exhausts the limit.
func TestSignOut_WorksWhenRateLimited(t *testing.T) {
	fx := newFixture(t)
	ratelimit.RequestsPerMinute.Set(&fx.policy, 60)
	ratelimit.RequestBurst.Set(&fx.policy, 3)
	fx.reply = func(c *entity.Call) entity.Result { return entity.Result{Reply: c.Method.NewReply()} }
	laptop, phone := fx.open(wire.JSON), fx.open(wire.JSON)
	laptop.on("laptop")
	phone.on("phone")
	for range 10 {
		laptop.rpc("Devices.List", "{}") // The thief's own device limit is used up too.
		laptop.rpc("Messages.Send", `{"conversation_id":5}`)
	}
	fx.settle()
	if got := laptop.got(); !slices.Contains(got, "error 111") {
		t.Errorf("the thief received %q, want some refusals", got)
	}
	for method, want := range map[string]string{
		"Devices.List": "result {}", "Devices.SignOut": "result {}", "Dialogs.List": "error 111", "Devices.Connect": "error 111", "": "error 111",
	} {
		phone.rpc(method, "{}")
		fx.settle()
		expect(t, phone.got(), want)
	}
}
