package signin

import (
	"cmp"

	"kith.example/actors/pb"
)

func (rq *request) confirm(req *pb.ConfirmIdentityRequest) (*pb.ConfirmIdentityResponse, error) {
	p, err := rq.checkFor(rq.Caller.User, nil, req.Proof)
	if err == nil {
		_, err = call[*pb.ConfirmLoginResponse](rq, rq.Caller, &pb.ConfirmLoginRequest{Proved: p, Number: req.Number})
	}
	return &pb.ConfirmIdentityResponse{}, err
}

func (rq *request) stopReclaim(req *pb.StopReclaimRequest) (*pb.StopReclaimResponse, error) {
	object := &pb.RejectReclaimRequest{}
	err := error(nil)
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
		return nil, errRecoveryRequiresEmail
	case req.Recovery:
		c.Method = pb.Credential_RECOVERY_MAIL
	case c.Method == pb.Credential_PASSKEY:
		c.Label = req.Label
	}
	return &pb.AddCredentialResponse{}, rq.storeCredential(&pb.StoreCredentialRequest{Proved: p, NumberLost: req.NumberLost})
}

// offeredCredential verifies the credential in req. A server key may supply an already verified address
// instead of a proof.
func (rq *request) offeredCredential(req *pb.AddCredentialRequest) (*pb.VerifiedProof, error) {
	switch {
	case req.Verified == "":
		in, err := rq.check(req.Proof, "", pb.Ticket_CODE, pb.Ticket_NEW_PASSKEY, pb.Ticket_PROVIDER, pb.Ticket_APPROVAL)
		return in.first, err
	case rq.Caller.Key() == "":
		return nil, errVerifiedRequiresServerKey
	}
	to, c, err := rq.address(req.Verified)
	return rq.addressChallenge(to, c), err
}

// storeCredential adds a verified credential to the caller's account. It checks for conflicts only after
// verification, so that it cannot be used to probe for registered addresses.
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
			return errCredentialInUse
		}
		req.Replaces = cmp.Or(at.user, at.stale)
	}
	_, err := call[*pb.StoreCredentialResponse](rq, rq.Caller, req)
	return err
}
