package sim

import (
	"fmt"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// These users appear only in sign-in scenarios, where they compete for the same email addresses.
var (
	signInUsers = []string{"gil", "hal", "ivy"}
	addresses   = []string{"+first", "+second"}
)

func (d *driver) signInCaller(user string) entity.Caller {
	t, _ := d.w.core.Tenant("east")
	return entity.UserCaller(t, user, d.pick(devices...))
}

func (d *driver) ownCall(who entity.Caller, req proto.Message) *entity.Call {
	c, refused := d.w.reg.NewInternalCall(who, req)
	if refused != nil {
		panic("sim: " + refused.Msg)
	}
	return c
}

// planSignIn plans the internal calls for a sign-in and for credential changes. A crash may interrupt the
// sequence at any point.
func (d *driver) planSignIn() {
	who := d.signInCaller(d.pick(signInUsers...))
	name := d.pick(addresses...)
	proved := func(way pb.Credential_Method, name string) *pb.VerifiedProof {
		return &pb.VerifiedProof{Id: d.w.rng.Uint64(), Credential: &pb.Credential{Method: way, Name: name}}
	}
	first := proved(pb.Credential_PASSKEY, "passkey")
	more := []proto.Message{
		&pb.BeginAttemptRequest{Name: name, Id: 1},
		&pb.TryCodeRequest{Name: name, Id: 1, Right: d.oneIn(2)},
		&pb.RotateRequest{Login: first.Id, Request: d.w.rng.Uint64N(2)},
		&pb.RotateRequest{Login: first.Id},
		&pb.StoreCredentialRequest{Proved: proved(pb.Credential_SECOND_PASSWORD, "password")},
		&pb.StoreCredentialRequest{Proved: proved(pb.Credential_PHONE, "+number of "+who.User+" then"), NumberLost: true},
		&pb.StoreCredentialRequest{Proved: proved(pb.Credential_PHONE, "+number of "+who.User+" now"), NumberLost: true},
		&pb.SetResetRequest{Wanted: true},
		&pb.SignInDeviceRequest{First: proved(pb.Credential_MAIL, d.pick(addresses...)), Reclaim: true, Replaces: d.pick(signInUsers...)},
	}
	if d.oneIn(3) { // A device on another network tries to reclaim an account with its anchor.
		joe := d.signInCaller("joe")
		anchor := func() *pb.VerifiedProof { return proved(pb.Credential_MAIL, "+joe") }
		far := joe
		far.Device = fmt.Sprint("far", d.w.rng.IntN(100))
		d.planned = append(d.planned,
			d.ownCall(joe, &pb.SignInDeviceRequest{First: anchor(), Create: true}),
			d.ownCall(far, &pb.SignInDeviceRequest{First: anchor(), Reclaim: true, Network: far.Device}))
		if d.oneIn(2) {
			d.planned = append(d.planned, d.ownCall(joe, &pb.RejectReclaimRequest{Proved: anchor()}))
		}
	}
	if who.User != signInUsers[0] { // The first user gets erased, and the server never reserves a name for an erased user.
		more = append(more, &pb.ClaimLoginNameRequest{Name: name, Replaces: d.pick(signInUsers...), Reserve: true})
	}
	d.planned = append(d.planned,
		d.ownCall(who, &pb.SignInDeviceRequest{First: first, Create: true}),
		d.ownCall(who, &pb.StoreCredentialRequest{Proved: proved(pb.Credential_MAIL, name), Replaces: d.pick(signInUsers...)}))
	for _, req := range more {
		if d.oneIn(3) {
			d.planned = append(d.planned, d.ownCall(who, req))
		}
	}
}

// compareAddresses checks at the end of a run that each user's email address resolves to that user, which
// implies that addresses are unique.
func (d *driver) compareAddresses() {
	ask := func(user string, req proto.Message) proto.Message {
		c := d.ownCall(d.signInCaller(user), req)
		return d.w.reg.Query(d.w.check.durable, c, d.w.check.queryEnv(c.To)).Reply
	}
	for _, user := range signInUsers {
		if c := pb.FindCredential(ask(user, &pb.GetLoginStateRequest{}).(*pb.GetLoginStateResponse).Credentials, pb.Credential_MAIL, ""); c != nil {
			if holder := ask(user, &pb.NameHolderRequest{Name: c.Name}).(*pb.NameHolderResponse); holder.UserId != user || holder.Reserved {
				d.w.fail("%s has the address %s, which resolves to %v", user, c.Name, holder)
			}
		}
	}
}
