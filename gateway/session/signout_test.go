package session

import (
	"slices"
	"testing"

	"github.com/centrifugal/protocol"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/gateway/ratelimit"
	"kith/gateway/wire"
)

// on connects one of ann's devices.
func (l *line) on(device string) {
	l.w.t.Helper()
	l.send(&protocol.Command{Id: l.next(), Connect: &protocol.ConnectRequest{Token: "1 ann " + device}})
	l.w.settle()
	l.got()
}

func TestSigningOutEndsTheSessionsOfADevice(t *testing.T) {
	for _, c := range []struct {
		out  entity.Message
		ends map[string]bool
	}{
		{&pb.DeviceSignedOut{DeviceId: "laptop"}, map[string]bool{"laptop": true}},
		{&pb.DeviceSignedOut{KeptDeviceId: "phone"}, map[string]bool{"laptop": true, "tablet": true}},
		{&pb.DeviceSignedOut{DeviceId: "watch"}, nil},
		{&pb.AccountErased{}, map[string]bool{"phone": true, "laptop": true, "tablet": true}},
	} {
		w := newWorld(t)
		lines := map[string][]*line{}
		for _, device := range []string{"phone", "laptop", "laptop", "tablet"} {
			l := w.open(wire.JSON)
			l.on(device)
			lines[device] = append(lines[device], l)
		}
		bob := w.open(wire.JSON)
		bob.connect("bob")
		ann := caller(1, "ann", "phone")
		before := w.hub.SignOuts(ann)
		w.emit(ann.Ref(), "ann", c.out)
		if w.hub.SignOuts(ann) == before {
			t.Error("SignOuts did not change")
		}
		for device, all := range lines {
			for _, l := range all {
				if c.ends[device] {
					expect(t, l.got(), "close 4502")
				} else {
					expect(t, l.got(), "u:ann #2 DeviceSignedOut")
				}
			}
		}
		expect(t, bob.got())
	}
}

// The device was registered before it was signed out, but its session is not connected
// yet.
func TestAConnectingDeviceIsSignedOut(t *testing.T) {
	w := newWorld(t)
	l := w.open(wire.JSON)
	l.send(l.connectCommand("ann"))
	l.rpc("Messages.Send", `{}`)
	w.do() // The device is registered.
	w.emit(caller(1, "ann", "phone").Ref(), "ann", &pb.DeviceSignedOut{DeviceId: "phone"})
	w.settle()
	expect(t, l.got(), "close 4502")
	for _, c := range w.calls {
		if c.Method.Name == "Messages.Send" {
			t.Error("the commands that it had sent meanwhile were run")
		}
	}
}

func TestTheTokensOfASignedOutDevice(t *testing.T) {
	for _, c := range []struct {
		code entity.Code
		want string
	}{
		{entity.Unauthorized, "close 4502"},
		{entity.Expired, "error 109"}, // The SDK gets a new one.
		{entity.Overloaded, "error 503"},
	} {
		w := newWorld(t)
		connecting, connected := w.open(wire.JSON), w.open(wire.JSON)
		connected.connect("ann")
		w.out = entity.Errorf(c.code, "no")
		expect(t, connecting.connect("ann"), c.want)
		connected.send(&protocol.Command{Id: 9, Refresh: &protocol.RefreshRequest{Token: "1 ann phone"}})
		w.settle()
		expect(t, connected.got(), c.want)
	}
}

// The user does not meet a requirement of their tenant: at once, when the token is replaced, or
// later.
func TestARestrictedUserIsDisconnected(t *testing.T) {
	w := newWorld(t)
	connecting, phone, laptop, bob := w.open(wire.JSON), w.open(wire.JSON), w.open(wire.JSON), w.open(wire.JSON)
	phone.connect("ann")
	laptop.on("laptop")
	bob.connect("bob")
	ann := caller(1, "ann", "phone")
	w.out = entity.Errorf(entity.Restricted, "say when you were born")
	expect(t, connecting.connect("ann"), "close 4503")
	phone.send(&protocol.Command{Id: 9, Refresh: &protocol.RefreshRequest{Token: "1 ann phone"}})
	w.settle()
	expect(t, phone.got(), "close 4503")
	before := w.hub.SignOuts(ann)
	w.emit(ann.Ref(), "ann", &pb.UserRestricted{})
	expect(t, laptop.got(), "close 4503")
	expect(t, bob.got())
	if w.hub.SignOuts(ann) == before {
		t.Error("SignOuts did not change, so HTTP would not notice it")
	}
}

// If a device signs itself out, the reply is the last thing that it receives.
func TestADeviceThatSignsItselfOutGetsTheReply(t *testing.T) {
	w := newWorld(t)
	w.reply = func(c *entity.Call) entity.Result {
		return entity.Result{Reply: &pb.SignOutDeviceResponse{DeviceIds: []string{"phone"}}}
	}
	l := w.open(wire.JSON)
	l.connect("ann")
	l.rpc("Devices.SignOut", `{"device_id":"phone"}`)
	w.settle()
	w.emit(caller(1, "ann", "phone").Ref(), "ann", &pb.DeviceSignedOut{DeviceId: "phone"})
	expect(t, l.got(), `result {"device_ids":["phone"]}`, "close 4502")
}

// A thief opens as many sessions as possible. That must not close the sessions of the
// user's other devices.
func TestManySessionsOfOneDeviceDoNotCloseOthers(t *testing.T) {
	w := newWorld(t)
	MaxSessions.Set(&w.policy, 4)
	open := func(device string) *line {
		l := w.open(wire.JSON)
		l.on(device)
		return l
	}
	tablet := open("tablet")
	var his []*line
	for range 6 {
		his = append(his, open("laptop"))
	}
	phone := open("phone")
	expect(t, tablet.got())
	expect(t, phone.got())
	for i, l := range his {
		if i < 4 {
			expect(t, l.got(), "close 3504")
		} else {
			expect(t, l.got())
		}
	}
}

// A thief sends requests all the time, and a user has one limit for all devices. The
// requests with which the user signs the thief out must still be accepted.
func TestAThiefCanAlwaysBeSignedOut(t *testing.T) {
	w := newWorld(t)
	ratelimit.RequestsPerMinute.Set(&w.policy, 60)
	ratelimit.RequestBurst.Set(&w.policy, 3)
	w.reply = func(c *entity.Call) entity.Result { return entity.Result{Reply: c.Method.NewReply()} }
	laptop, phone := w.open(wire.JSON), w.open(wire.JSON)
	laptop.on("laptop")
	phone.on("phone")
	for range 10 {
		laptop.rpc("Devices.List", "{}") // The thief's own device limit is used up too.
		laptop.rpc("Messages.Send", `{"conversation_id":5}`)
	}
	w.settle()
	if got := laptop.got(); !slices.Contains(got, "error 111") {
		t.Errorf("the thief received %q, want some refusals", got)
	}
	for method, want := range map[string]string{
		"Devices.List": "result {}", "Devices.SignOut": "result {}", "Dialogs.List": "error 111", "Devices.Connect": "error 111", "": "error 111",
	} {
		phone.rpc(method, "{}")
		w.settle()
		expect(t, phone.got(), want)
	}
}
