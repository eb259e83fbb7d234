package cluster

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errPeerObjectNotFound = entity.DefineError(entity.NotFound, "peer_object_not_found",
		"the node does not have this object")
	errStorageFormatMismatch = entity.DefineError(entity.Conflict, "storage_format_mismatch",
		"the nodes have different storage formats or protocols; run the same version of kith on all of them")
	errClusterListenFailed = entity.DefineError(entity.Conflict, "cluster_listen_failed",
		"cannot listen for other nodes (cluster.listen): {detail}")
	errLeaderNotUpgraded = entity.DefineError(entity.Unsupported, "leader_not_upgraded",
		"the cluster's leader does not support this method yet; try again when all nodes are upgraded")
	errClusterAddressRequired = entity.DefineError(entity.Invalid, "cluster_address_required",
		"specify the address at which other nodes can reach this one, for example: kith cluster invite --listen 10.0.0.1:8004")
	errInvalidClusterAddress = entity.DefineError(entity.Invalid, "invalid_cluster_address",
		"cannot use this address for the cluster: {detail}")
	errTooManyJoiningNodes = entity.DefineError(entity.Overloaded, "too_many_joining_nodes",
		"too many nodes are joining at once; try again in a moment")
	errTooManyClusterInvitations = entity.DefineError(entity.TooLarge, "too_many_cluster_invitations",
		"the cluster already has {limit} unused invitations; each expires after one hour")
	errClusterInvitationExpired = entity.DefineError(entity.Denied, "cluster_invitation_expired",
		"this invitation has expired or was already used; get a new one with kith cluster invite")
	errClusterInvitationClaimed = entity.DefineError(entity.Denied, "cluster_invitation_claimed",
		"this invitation was already used by another machine or under another name; see kith audit list --server, and get a new one with kith cluster invite")
	errNodeCannotJoin = entity.DefineError(entity.Invalid, "node_cannot_join",
		"this node cannot join; give it an empty data directory, and check cluster.name and cluster.listen")
	errNodeVersionTooOld = entity.DefineError(entity.Conflict, "node_version_too_old",
		"this node runs an older version of kith than the cluster; upgrade it")
	errNodeRegionMismatch = entity.DefineError(entity.Conflict, "node_region_mismatch",
		"this node's region is \"{region}\", but the cluster's is \"{cluster_region}\"; all nodes must be in the same region")
	errNodeNameInUse = entity.DefineError(entity.Exhausted, "node_name_in_use",
		"a node named {name} is running; stop it if this node replaces it, or choose another cluster.name")
	errTooManyNodes = entity.DefineError(entity.TooLarge, "too_many_nodes",
		"a cluster can have at most {limit} nodes")
	errNodeNotFound = entity.DefineError(entity.NotFound, "node_not_found",
		"there is no node named {name}; list the nodes with kith cluster status")
	errNodeCannotLead = entity.DefineError(entity.Conflict, "node_cannot_lead",
		"{name} cannot become the leader: it is not a voter, is unreachable or stopping, or has a disk or clock problem")
	errLeadershipTransferFailed = entity.DefineError(entity.Conflict, "leadership_transfer_failed",
		"no other node became the leader; check kith cluster status")
	errVotersChanged = entity.DefineError(entity.Conflict, "voters_changed",
		"the set of voters changed during the removal; try again, and remove one node at a time")
	errQuorumAtRisk = entity.DefineError(entity.Conflict, "quorum_at_risk",
		"removing {name} would leave too few running voters; add a node first, or remove the unreachable nodes")
	errFilesNotReplicated = entity.DefineError(entity.Conflict, "files_not_replicated",
		"other nodes are still copying or verifying the files on {name}; keep it running, and try again later")
	errClusterNotUpgraded = entity.DefineError(entity.Unsupported, "cluster_not_upgraded",
		"{method} is unavailable until all nodes of the cluster are upgraded")
	errNotAClusterNode = entity.DefineError(entity.Denied, "not_a_cluster_node",
		"this key cannot make this request to the cluster; if it is a gateway's, its invitation may have been revoked")
	errNodeRemoved = entity.DefineError(entity.Conflict, "node_removed",
		"this node was removed from its cluster")
	errNodeStarting = entity.DefineError(entity.Overloaded, "node_starting",
		"the node is still starting")
	errStreamClosed = entity.DefineError(entity.Overloaded, "peer_stream_closed",
		"the other node closed the stream")
	errTooManyGateways = entity.DefineError(entity.TooLarge, "too_many_gateways",
		"a cluster can have at most {limit} gateways")
	errTooManyGatewayInvitations = entity.DefineError(entity.TooLarge, "too_many_gateway_invitations",
		"the cluster already has {limit} gateway invitations; revoke one with kith cluster revoke")
	errGatewayInvitationNotFound = entity.DefineError(entity.NotFound, "gateway_invitation_not_found",
		"there is no gateway invitation with the ID {id}; list them with kith cluster status")
	errGatewayInvitationRevoked = entity.DefineError(entity.Denied, "gateway_invitation_revoked",
		"this invitation was revoked; get a new one with kith cluster invite --gateway")
	errFeedCannotResume = entity.DefineError(entity.Expired, "feed_cannot_resume",
		"the node no longer has the log entries that the gateway missed")
	errNotForGateways = entity.DefineError(entity.Denied, "not_for_gateways",
		"a gateway can make only the requests of connected users")
	errWrongSet = entity.DefineError(entity.Overloaded, "wrong_replica_set",
		"the node belongs to another replica set")
	errNodeMoved = entity.DefineError(entity.Conflict, "node_moved",
		"a split has moved this node to another replica set")
	errNodeInOtherSet = entity.DefineError(entity.Conflict, "node_in_other_set",
		"a node named {name} is in replica set {set}; to replace it, join through a node of that set, or choose another cluster.name")
	errSetNotFound = entity.DefineError(entity.NotFound, "replica_set_not_found",
		"there is no replica set {set}; list the sets with kith cluster status")
	errSetHasOneShard = entity.DefineError(entity.Conflict, "replica_set_has_one_shard",
		"a replica set with one shard cannot be split")
	errSplitNodeCount = entity.DefineError(entity.Invalid, "split_node_count",
		"name as many different learners as the set has voters: {count}; add learners with kith cluster invite on a node of the set")
	errNotALearner = entity.DefineError(entity.Invalid, "not_a_learner",
		"{name} is not a learner of replica set {set}; list the nodes with kith cluster status")
	errLearnerNotReady = entity.DefineError(entity.Conflict, "learner_not_ready",
		"{name} is unreachable, is still catching up, or has a disk or clock problem; check kith cluster status, and try again")
	errSplitInProgress = entity.DefineError(entity.Conflict, "split_in_progress",
		"a split is in progress; check kith cluster status, and try again when it has finished")
	errSplitUnfinished = entity.DefineError(entity.Unknown, "split_unfinished",
		"the split has started, and finishes by itself once both sets have a leader; check kith cluster status")
	errDifferentBackup = entity.DefineError(entity.Conflict, "different_backup",
		"the cluster is not being restored from the same backup as this node; restore all replica sets from one backup")
	errSetAlreadyRestored = entity.DefineError(entity.Conflict, "set_already_restored",
		"replica set {set} was already restored on another node; add further nodes with an empty data directory")
	errRestoreInProgress = entity.DefineError(entity.Overloaded, "restore_in_progress",
		"the cluster is being restored; restore and start one node of every replica set first")
	errPeerRecovered = entity.DefineError(entity.Conflict, "peer_recovered",
		"the node now belongs to a recovered copy of this cluster")
	errClusterMismatch = entity.DefineError(entity.Conflict, "cluster_mismatch",
		"the node belongs to another cluster, because one of the two was recovered, restored or recreated; stop the outdated cluster, and rejoin its nodes with empty data directories")
	errPeerAddressReused = entity.DefineError(entity.Conflict, "peer_address_reused",
		"a different node now uses this address")
	errLeaderLost = entity.DefineError(entity.Unknown, "leader_lost",
		"this server lost contact with its cluster, so the request may have taken effect; retry with the same request_id")
	errLeaderReplyUnreadable = entity.DefineError(entity.Unknown, "leader_reply_unreadable",
		"the request took effect, but this server cannot decode the leader's response")
	errNoLeader = entity.DefineError(entity.Overloaded, "no_leader",
		"the cluster has no leader for some or all of its shards; check kith cluster status")
	errNotACluster = entity.DefineError(entity.Conflict, "not_a_cluster",
		"this is a single server; run kith cluster invite to make it the first node of a cluster")
	errLeaderChanged = entity.DefineError(entity.Unknown, "leader_changed",
		"the leader changed during the operation; check kith cluster status, and try again")
	errNodeBehind = entity.DefineError(entity.Overloaded, "node_behind",
		"this server is catching up with its cluster; retry with the same request_id")
	errSnapshotUnavailable = entity.DefineError(entity.Overloaded, "snapshot_unavailable",
		"the node cannot send a snapshot, because its store is outdated or corrupted")
	errInvalidPeerRequest = entity.DefineError(entity.Invalid, "invalid_peer_request",
		"cannot decode the other node's request")
	errPeerFailed = entity.DefineError(entity.Internal, "peer_failed",
		"the operation failed on another node: {detail}")
)
