package signin

import (
	"cmp"

	"kith/actors/entity"
	"kith/actors/pb"
)

func (v *visit) confirm(req *pb.ConfirmIdentityRequest) (*pb.ConfirmIdentityResponse, error) {
	p, err := v.checkFor(v.Caller.User, nil, req.Proof)
	if err == nil {
		_, err = call[*pb.ConfirmLoginResponse](v, v.Caller, &pb.ConfirmLoginRequest{Proved: p, Number: req.Number})
	}
	return &pb.ConfirmIdentityResponse{}, err
}

func (v *visit) stopTakeBack(req *pb.StopTakeBackRequest) (*pb.StopTakeBackResponse, error) {
	object, err := &pb.ObjectToTakeBackRequest{}, error(nil)
	if v.Caller.Key() == "" {
		object.Proved, err = v.checkFor(v.Caller.User, nil, req.Proof)
	}
	if err == nil {
		_, err = call[*pb.ObjectToTakeBackResponse](v, v.Caller, object)
	}
	return &pb.StopTakeBackResponse{}, err
}

func (v *visit) add(req *pb.AddCredentialRequest) (*pb.AddCredentialResponse, error) {
	p, err := v.offered(req)
	if err != nil {
		return nil, err
	}
	switch c := p.Credential; {
	case req.Recovery && c.Way != pb.Credential_MAIL:
		return nil, entity.Errorf(entity.Invalid, "only a mail address can recover the second password")
	case req.Recovery:
		c.Way = pb.Credential_RECOVERY_MAIL
	case c.Way == pb.Credential_PASSKEY:
		c.Label = req.Label
	}
	return &pb.AddCredentialResponse{}, v.keep(&pb.KeepCredentialRequest{Proved: p, NumberLost: req.NumberLost})
}

// offered returns what a request has proved, or what a server key vouches for.
func (v *visit) offered(req *pb.AddCredentialRequest) (*pb.Proved, error) {
	switch {
	case req.Verified == "":
		in, err := v.check(req.Proof, "", pb.Ticket_CODE, pb.Ticket_NEW_PASSKEY, pb.Ticket_PROVIDER, pb.Ticket_APPROVAL)
		return in.first, err
	case v.Caller.Key() == "":
		return nil, entity.Errorf(entity.Denied, "only a server key can add an address without a code")
	}
	_, c, err := v.address(req.Verified)
	return challenge(c), err
}

// keep adds a credential to the caller's account. Only whoever has proved a name learns that it is taken.
func (v *visit) keep(req *pb.KeepCredentialRequest) error {
	req.Present = v.installation != nil && v.device == v.Caller.Device
	if c := req.Proved.Credential; c.Way.Leads() {
		at, _, err := v.lookBack(c)
		if err != nil {
			return err
		}
		if at.barred != nil && v.Caller.Key() == "" {
			return at.barred
		}
		if at.user != "" && at.user != v.Caller.User && !at.yields(c) {
			return entity.Errorf(entity.Conflict, "this belongs to another account; remove it there first")
		}
		req.Replaces = cmp.Or(at.user, at.stale)
	}
	_, err := call[*pb.KeepCredentialResponse](v, v.Caller, req)
	return err
}
