package server

import (
	"cmp"
	"encoding/json"
	"os"

	"kith.example/gateway/adminapi"
	"kith.example/internal/config"
)

// An Invitation is the response to adminapi.ClusterInvite and adminapi.ClusterInviteGateway.
type Invitation struct {
	adminapi.Invitation
	Warnings []string `json:"warnings,omitempty"` // what to change on the inviting node
}

// inviteWithWarnings is like invite, and adds the settings that would be wrong in a cluster.
func (o Operator) inviteWithWarnings(req adminapi.ClusterRequest) (Invitation, error) {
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
	if o.fileMove.remains.Load() {
		warnings = append(warnings, "uploaded files are still on this node's disk, where new nodes cannot read them; run kith files move first")
	}
	return Invitation{i, warnings}, nil
}

// exportSetup implements cluster.Config.ExportSetup. It rereads the configuration, so that the new machine gets the
// settings that this node will have after its next restart.
func (n *Node) exportSetup(forGateway bool) ([]byte, error) {
	setup, err := config.ExportSetup(n.ConfigFlags, os.Environ(), forGateway)
	if err != nil && forGateway { // The details can quote settings that a gateway must not see.
		n.Log.Warn("failed to send the configuration to a gateway", "error", err)
		return nil, errConfigurationUnreadable
	} else if err != nil {
		return nil, err
	}
	setup.PublicURL = n.Config.PublicURLOf("")
	setup.ProbePath = n.proxyProbePath()
	return json.Marshal(setup)
}

// auditSetup implements cluster.Config.AuditSetup.
func (n *Node) auditSetup(name, address string) error {
	return Operator{n}.record(serverLog, adminapi.OperatorAction{Operator: "invitation", Action: "cluster.keys_sent", Detail: name + " at " + address})
}
