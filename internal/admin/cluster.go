package admin

import (
	"cmp"

	"kith.example/actors/entity"
	"kith.example/gateway/adminapi"
)

// An Invitation is the response to adminapi.ClusterInvite and adminapi.ClusterInviteGateway.
type Invitation struct {
	adminapi.Invitation
	Warnings []string `json:"warnings,omitempty"` // what to change on the inviting node
}

// Cluster implements adminapi.Admin.
func (o *Operator) Cluster(req adminapi.ClusterRequest) (answer any, err error) {
	switch req.Do {
	case adminapi.ClusterInvite, adminapi.ClusterInviteGateway:
		return o.inviteWithWarnings(req)
	case adminapi.ClusterRevoke:
		err = o.Host.RevokeGatewayInvitation(req.Name)
	case adminapi.ClusterSplit:
		if err := o.FileStore.RequireInS3(); err != nil {
			return nil, err
		}
		err = o.Host.Split(req.Set, req.Onto)
	case adminapi.ClusterCheck:
		return o.Host.Compare()
	case adminapi.ClusterRemove:
		err = o.Host.Remove(req.Name)
	case adminapi.ClusterLead:
		err = o.Host.TransferLeadership(req.Name)
	case "":
		return o.Host.StatusNow(), nil
	default:
		return nil, entity.ErrFieldInvalid.With("do", "must be invite, invite_gateway, revoke, check, remove, lead or split")
	}
	if err == nil {
		_ = o.Host.CatchUp() // Include the change in the status. This fails if the node removed itself.
	}
	return o.Host.StatusNow(), err
}

func (o *Operator) invite(req adminapi.ClusterRequest) (i adminapi.Invitation, err error) {
	switch {
	case o.Config.Rehearsal:
		return i, errRehearsalCannotCluster
	case req.Do == adminapi.ClusterInviteGateway:
		i.Join, i.ID, err = o.Host.InviteGateway(req.Listen)
	default:
		i.Join, err = o.Host.Invite(req.Listen)
	}
	if err == nil {
		err = o.FileStore.ShareLinkKey()
	}
	return i, err
}

// inviteWithWarnings is like invite, and adds the settings that would be wrong in a cluster.
func (o *Operator) inviteWithWarnings(req adminapi.ClusterRequest) (Invitation, error) {
	i, err := o.invite(req)
	if err != nil {
		return Invitation{}, err
	}
	address := cmp.Or(o.Config.Cluster.Listen, req.Listen)
	for _, node := range o.Host.Status().Nodes {
		if node.Name == o.Host.Name() {
			address = node.Address
		}
	}
	warnings := o.Config.ClusterWarnings(address)
	if o.Config.Cluster.Listen == "" {
		warnings = append(warnings, "cluster.listen is not set, so this node would start as a new, empty server if it lost its data directory; "+
			"add this to its configuration:\n\n  [cluster]\n  listen = \""+address+"\"")
	}
	if o.Config.LacksRelayAddress() {
		warnings = append(warnings, "calls.public_address is not set, so calls can fail in a cluster; set it to this machine's public address")
	}
	if o.FileStore.RemainsOnDisk() {
		warnings = append(warnings, "uploaded files are still on this node's disk, where new nodes cannot read them; run kith files move first")
	}
	return Invitation{i, warnings}, nil
}
