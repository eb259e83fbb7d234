package cluster

import (
	"errors"

	"kith.example/actors/cluster/membership"
	"kith.example/actors/entity"
)

// Errors that clients can receive.
var (
	errClusterListenFailed = entity.DefineError(entity.Conflict, "cluster_listen_failed",
		"cannot listen for other nodes (cluster.listen): {detail}")
	errClusterAddressRequired = entity.DefineError(entity.Invalid, "cluster_address_required",
		"specify the address at which other nodes can reach this one, for example: kith cluster invite --listen 10.0.0.1:8004")
	errInvalidClusterAddress = entity.DefineError(entity.Invalid, "invalid_cluster_address",
		"cannot use this address for the cluster: {detail}")
	errTooManyJoiningNodes = entity.DefineError(entity.Overloaded, "too_many_joining_nodes",
		"too many nodes are joining at once; try again in a moment")
	errTooManyClusterInvitations = entity.DefineError(entity.TooLarge, "too_many_cluster_invitations",
		"the cluster already has {limit} unused invitations; each expires after one hour")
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
	errNodeStarting = entity.DefineError(entity.Overloaded, "node_starting",
		"the node is still starting")
	errTooManyGatewayInvitations = entity.DefineError(entity.TooLarge, "too_many_gateway_invitations",
		"the cluster already has {limit} gateway invitations; revoke one with kith cluster revoke")
	errGatewayInvitationNotFound = entity.DefineError(entity.NotFound, "gateway_invitation_not_found",
		"there is no gateway invitation with the ID {id}; list them with kith cluster status")
	errGatewayInvitationRevoked = entity.DefineError(entity.Denied, "gateway_invitation_revoked",
		"this invitation was revoked; get a new one with kith cluster invite --gateway")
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
	errClusterMismatch = entity.DefineError(entity.Conflict, "cluster_mismatch",
		"the node belongs to another cluster, because one of the two was recovered, restored or recreated; stop the outdated cluster, and rejoin its nodes with empty data directories")
	errNotACluster = entity.DefineError(entity.Conflict, "not_a_cluster",
		"this is a single server; run kith cluster invite to make it the first node of a cluster")
	errLeaderChanged = entity.DefineError(entity.Unknown, "leader_changed",
		"the leader changed during the operation; check kith cluster status, and try again")
	errSnapshotUnavailable = entity.DefineError(entity.Overloaded, "snapshot_unavailable",
		"the node cannot send a snapshot, because its store is outdated or corrupted")
)

// IsOrderlyStop reports whether err means that the node was removed or needs a snapshot. Neither is a
// local failure, so the node can shut down gracefully.
func IsOrderlyStop(err error) bool { return membership.IsRemoved(err) || errors.Is(err, ErrBehind) }
