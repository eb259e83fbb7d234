package membership

import (
	"errors"

	"kith.example/actors/entity"
)

// Errors that clients can receive.
var (
	ErrClusterInvitationExpired = entity.DefineError(entity.Denied, "cluster_invitation_expired",
		"this invitation has expired or was already used; get a new one with kith cluster invite")
	ErrClusterInvitationClaimed = entity.DefineError(entity.Denied, "cluster_invitation_claimed",
		"this invitation was already used by another machine or under another name; see kith audit list --server, and get a new one with kith cluster invite")
)

// IsRemoved reports whether err means that the node is permanently out of its cluster (ErrRemoved or
// ErrAbandoned).
func IsRemoved(err error) bool { return errors.Is(err, ErrRemoved) || errors.Is(err, ErrAbandoned) }

// ErrAbandoned stops a node whose cluster has been replaced by kith cluster recover.
var ErrAbandoned = errors.New("this node's cluster was replaced by kith cluster recover. " +
	"The data directory may contain messages that the new cluster lacks; move it aside, and rejoin with an empty directory")

// ErrRemoved stops a node that has been removed from its cluster.
var ErrRemoved = errors.New("this node was removed from its cluster. Its data directory still contains all user data and the cluster's keys; save any backups stored there, and then delete it. " +
	"The node can rejoin with an empty directory")
