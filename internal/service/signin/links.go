package signin

import (
	"fmt"
	"net/netip"
	"strings"

	"kith/actors/entity"
	"kith/actors/pb"
)

// A new device shows a link as a QR code. A device that is signed in reads it, shows its owner who asks,
// and adds it as a credential that works once. Whoever else has seen the link cannot sign in with it:
// that takes the challenge, which only the new device has.

// linkMark is between the address of the web client and the ticket.
const linkMark = "/#/settings/devices/"

func (v *visit) useLink() *pb.UseLinkResponse {
	return &pb.UseLinkResponse{Challenge: v.tickets.close(v.ticket(pb.Ticket_WAIT, v.approval(challenge(nil).Id)))}
}

// approval returns what the approval of a link proves.
func (v *visit) approval(id uint64) *pb.Proved {
	return &pb.Proved{Id: id, Credential: &pb.Credential{Way: pb.Credential_OTHER_DEVICE, Name: v.sealed("link", fmt.Sprint(id))}}
}

// link returns a link that is valid from now on. It has as little as possible, so that its QR code is
// easy to read.
func (v *visit) link(waits *pb.Proved) string {
	device := fmt.Sprintf("%.40s", entity.DeviceName(v.installation.Model, v.installation.Os))
	return v.url() + linkMark + v.tickets.close(v.ticket(pb.Ticket_LINK, &pb.Proved{Id: waits.Id}, device, v.network()))
}

func (v *visit) showLink(req *pb.ShowLinkRequest) (*pb.ShowLinkResponse, error) {
	t, err := v.redeem(req.Link[strings.LastIndexByte(req.Link, '/')+1:], pb.Ticket_LINK)
	if err != nil {
		return nil, err
	}
	approves := v.approval(t.Proves.Id)
	approves.Credential.Verifier = v.Caller.Device
	approves.Id = ^approves.Id                  // Approving and signing in are each possible once.
	network, _ := netip.ParsePrefix(t.Notes[1]) // An unknown one is on no map.
	return &pb.ShowLinkResponse{
		Challenge: v.tickets.close(v.ticket(pb.Ticket_APPROVAL, approves)), Device: t.Notes[0], Network: t.Notes[1], Nearby: t.Notes[1] == v.network(),
		City: v.Maps.find(network.Addr()).city(),
	}, nil
}
