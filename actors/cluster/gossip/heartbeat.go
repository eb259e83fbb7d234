package gossip

import (
	"time"

	"kith.example/actors/cluster/membership"
	"kith.example/actors/entity"
	"kith.example/actors/host"
)

// Checksum is the hash of some shards as of a log entry.
type Checksum struct {
	Index uint64 `json:"index"`
	Hash  uint64 `json:"hash"`
}

// MaxFeedBytes limits a feed's send queue. A gateway that falls further behind resumes from the Raft log.
const MaxFeedBytes = 128 << 20

// Heartbeat is the status that each node sends to its peers and gateways four times a second. A gateway
// sends a heartbeat to each node once a second, and sets only the fields that apply to gateways.
type Heartbeat struct {
	ID       uint64 `json:"id"`
	Name     string `json:"name"`
	Version  string `json:"version"`
	Contract uint32 `json:"contract"`
	Leader   uint64 `json:"leader"` // the leader known to the sender
	Term     uint64 `json:"term"`
	Applied  uint64 `json:"applied"` // last applied log index
	Indexed  uint64 `json:"indexed"` // last revision in the search index; MaxUint64 without an index
	Ready    bool   `json:"ready"`   // the sender can serve clients
	DiskLow  bool   `json:"disk_low"`
	Unfit    bool   `json:"unfit"` // the sender should not be the leader

	Time    time.Time `json:"time"`    // server time; zero during startup
	Machine time.Time `json:"machine"` // the machine's system clock
	Sum     Checksum  `json:"sum"`     // result of the last consistency check
	Seen    uint64    `json:"seen"`    // highest Applied that the recipient has reported to the sender

	Shards      entity.ShardRange       `json:"shards,omitzero"`        // of the sending node's replica set
	Sets        []membership.Set        `json:"sets,omitempty"`         // only to a gateway that expected a node of another set
	GatewayKeys []membership.GatewayKey `json:"gateway_keys,omitempty"` // only with Members

	Members []membership.Member `json:"members,omitempty"` // only from a node to a gateway
	Feed    string              `json:"feed,omitempty"`    // only from a gateway: the node that it subscribes to
	Seeds   []string            `json:"seeds,omitempty"`   // only from a gateway: the addresses that it tries at startup

	// TargetFill is the share of its capacity above which a gateway moves clients to other gateways, or 0 if it should
	// move none. Only a node sends it, and only to gateways.
	TargetFill float64 `json:"-"`

	// SetContract is the contract that the replica set of the stream's node has reached, or 0 if the sender does not know it.
	SetContract uint32 `json:"-"`

	Tenants host.TenantState `json:"tenants,omitzero"` // only from a leader, and only with several sets

	NodeInfo
}

// NodeInfo is the part of a Heartbeat that the server supplies.
type NodeInfo struct {
	Settings    string    `json:"settings"`  // hash of the settings that must match on all nodes
	HasFiles    bool      `json:"has_files"` // a file sync has completed since the node last may have missed a file
	FilesAt     uint64    `json:"files_at"`  // log index up to which all files are present; zero before the first sync
	Connections int       `json:"connections"`
	Capacity    int       `json:"capacity"` // max_connections
	FreeBytes   uint64    `json:"free_bytes"`
	Backup      time.Time `json:"backup,omitzero"` // time of the last backup
	Load        Load      `json:"load,omitzero"`

	Files             FileLocation `json:"files,omitempty"`               // empty on a gateway
	LacksRelayAddress bool         `json:"lacks_relay_address,omitempty"` // the node needs calls.public_address
}

// FileLocation is where a node keeps uploaded files.
type FileLocation string

// Values of FileLocation. With FilesMoving, the node uses S3, but older files are still on its disk.
const (
	FilesOnDisk FileLocation = "disk"
	FilesMoving FileLocation = "moving"
	FilesInS3   FileLocation = "s3"
)

// ReceivedHeartbeat is a peer's latest heartbeat and its time of arrival.
type ReceivedHeartbeat struct {
	Heartbeat
	At      time.Time
	Ahead   time.Duration // the peer's system clock minus the local one
	Highest uint64        // highest Applied that the peer has reported
}

const (
	HeartbeatInterval = 250 * time.Millisecond
	// LivenessTimeout is how long a peer is considered alive after its last heartbeat.
	LivenessTimeout = 2 * time.Second
	// DownTimeout is how long a peer may be silent before its users are marked offline. A node without
	// leader contact also disconnects its clients after this time. It allows for several elections.
	DownTimeout = 5 * time.Second
)

// Load is a node's load over the last 30 seconds.
type Load struct {
	Commands   float64 `json:"commands_per_second"` // including tells and timers; 0 on a follower
	CPUPercent float64 `json:"cpu_percent"`         // of all cores that the process can use
	StoreBytes uint64  `json:"store_bytes"`
}
