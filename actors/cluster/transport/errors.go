package transport

import (
	"errors"

	"kith.example/actors/entity"
)

// ErrMalformed means that a message or a log entry cannot be decoded.
var ErrMalformed = errors.New("malformed message")

// Errors that clients can receive.
var (
	ErrStorageFormatMismatch = entity.DefineError(entity.Conflict, "storage_format_mismatch",
		"the nodes have different storage formats or protocols; run the same version of kith on all of them")
	ErrLeaderNotUpgraded = entity.DefineError(entity.Unsupported, "leader_not_upgraded",
		"the cluster's leader does not support this method yet; try again when all nodes are upgraded")
	ErrNodeCannotJoin = entity.DefineError(entity.Invalid, "node_cannot_join",
		"this node cannot join; give it an empty data directory, and check cluster.name and cluster.listen")
	ErrNodeVersionTooOld = entity.DefineError(entity.Conflict, "node_version_too_old",
		"this node runs an older version of kith than the cluster; upgrade it")
	ErrClusterNotUpgraded = entity.DefineError(entity.Unsupported, "cluster_not_upgraded",
		"{method} is unavailable until all nodes of the cluster are upgraded")
	errNotAClusterNode = entity.DefineError(entity.Denied, "not_a_cluster_node",
		"this key cannot make this request to the cluster; if it is a gateway's, its invitation may have been revoked")
	ErrNodeRemoved = entity.DefineError(entity.Conflict, "node_removed",
		"this node was removed from its cluster")
	ErrStreamClosed = entity.DefineError(entity.Overloaded, "peer_stream_closed",
		"the other node closed the stream")
	ErrFeedCannotResume = entity.DefineError(entity.Expired, "feed_cannot_resume",
		"the node no longer has the log entries that the gateway missed")
	ErrWrongSet = entity.DefineError(entity.Overloaded, "wrong_replica_set",
		"the node belongs to another replica set")
	ErrNodeInOtherSet = entity.DefineError(entity.Conflict, "node_in_other_set",
		"a node named {name} is in replica set {set}; to replace it, join through a node of that set, or choose another cluster.name")
	ErrSetNotFound = entity.DefineError(entity.NotFound, "replica_set_not_found",
		"there is no replica set {set}; list the sets with kith cluster status")
	ErrPeerAddressReused = entity.DefineError(entity.Conflict, "peer_address_reused",
		"a different node now uses this address")
	ErrNoLeader = entity.DefineError(entity.Overloaded, "no_leader",
		"the cluster has no leader for some or all of its shards; check kith cluster status")
	ErrInvalidPeerRequest = entity.DefineError(entity.Invalid, "invalid_peer_request",
		"cannot decode the other node's request")
	errPeerFailed = entity.DefineError(entity.Internal, "peer_failed",
		"the operation failed on another node: {detail}")
	ErrNodeMoved = entity.DefineError(entity.Conflict, "node_moved",
		"a split has moved this node to another replica set")
	ErrPeerRecovered = entity.DefineError(entity.Conflict, "peer_recovered",
		"the node now belongs to a recovered copy of this cluster")
)
