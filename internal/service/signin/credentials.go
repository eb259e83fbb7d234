package signin

import (
	"cmp"

	"kith/actors/entity"
	"kith/actors/pb"
)

func (rq *request) confirm(req *pb.ConfirmIdentityRequest) (*pb.ConfirmIdentityResponse, error) {
	p, err := rq.checkFor(rq.Caller.User, nil, req.Proof)
	if err == nil {
		_, err = call[*pb.ConfirmLoginResponse](rq, rq.Caller, &pb.ConfirmLoginRequest{Proved: p, Number: req.Number})
	}
	return &pb.ConfirmIdentityResponse{}, err
}

func (rq *request) stopTakeBack(req *pb.StopReclaimRequest) (*pb.StopReclaimResponse, error) {
	object, err := &pb.RejectReclaimRequest{}, error(nil)
	if rq.Caller.Key() == "" {
		object.Proved, err = rq.checkFor(rq.Caller.User, nil, req.Proof)
	}
	if err == nil {
		_, err = call[*pb.RejectReclaimResponse](rq, rq.Caller, object)
	}
	return &pb.StopReclaimResponse{}, err
}

func (rq *request) add(req *pb.AddCredentialRequest) (*pb.AddCredentialResponse, error) {
	p, err := rq.offeredCredential(req)
	if err != nil {
		return nil, err
	}
	switch c := p.Credential; {
	case req.Recovery && c.Method != pb.Credential_MAIL:
		return nil, entity.Errorf(entity.Invalid, "only a mail address can recover the second password")
	case req.Recovery:
		c.Method = pb.Credential_RECOVERY_MAIL
	case c.Method == pb.Credential_PASSKEY:
		c.Label = req.Label
	}
	return &pb.AddCredentialResponse{}, rq.storeCredential(&pb.StoreCredentialRequest{Proved: p, NumberLost: req.NumberLost})
}

// offeredCredential returns what a request has proved, or what a server key vouches for.
func (rq *request) offeredCredential(req *pb.AddCredentialRequest) (*pb.VerifiedProof, error) {
	switch {
	case req.Verified == "":
		in, err := rq.check(req.Proof, "", pb.Ticket_CODE, pb.Ticket_NEW_PASSKEY, pb.Ticket_PROVIDER, pb.Ticket_APPROVAL)
		return in.first, err
	case rq.Caller.Key() == "":
		return nil, entity.Errorf(entity.Denied, "only a server key can add an address without a code")
	}
	_, c, err := rq.address(req.Verified)
	return challenge(c), err
}

// storeCredential adds a credential to the caller's account. Only whoever has proved a name learns that it is taken.
func (rq *request) storeCredential(req *pb.StoreCredentialRequest) error {
	req.Present = rq.installation != nil && rq.device == rq.Caller.Device
	if c := req.Proved.Credential; c.Method.Leads() {
		at, _, err := rq.lookUpWithRecovery(c)
		if err != nil {
			return err
		}
		if at.barred != nil && rq.Caller.Key() == "" {
			return at.barred
		}
		if at.user != "" && at.user != rq.Caller.User && !at.canRelease(c) {
			return entity.Errorf(entity.Conflict, "this belongs to another account; remove it there first")
		}
		req.Replaces = cmp.Or(at.user, at.stale)
	}
	_, err := call[*pb.StoreCredentialResponse](rq, rq.Caller, req)
	return err
}
