package server

import (
	"fmt"
	"syscall"

	"kith.example/actors/cluster"
	"kith.example/gateway/adminapi"
	"kith.example/internal/backup"
	"kith.example/internal/config"
	"kith.example/internal/outbound"
	"kith.example/internal/service/botapi"
	"kith.example/internal/service/files"
	"kith.example/internal/service/push"
	"kith.example/internal/service/webhooks"
	"kith.example/internal/turnrelay"
	"kith.example/storage"
	"kith.example/storage/objects"
)

// spareFiles is the allowance of file descriptors for everything not counted explicitly: the store's WAL
// and new files, listeners and the Go runtime.
const spareFiles = 500

// MaxConnections returns the highest max_connections that this process's open file limit allows.
func MaxConnections(c config.Config) (int, error) { return connectionsBeside(otherDescriptors(c)) }

// MaxGatewayConnections is like MaxConnections, but for a gateway.
func MaxGatewayConnections(c config.Config) (int, error) {
	return connectionsBeside(gatewayDescriptors(c))
}

// gatewayDescriptors is like otherDescriptors, but for a gateway.
func gatewayDescriptors(c config.Config) int {
	return c.HTTP.MaxConns + adminapi.InternalConns + spareFiles
}

func connectionsBeside(reserved int) (int, error) {
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		return 0, fmt.Errorf("read the open file limit: %w", err)
	}
	return min(int(min(limit.Cur, 1<<30))-reserved, config.ConnectionsCeiling), nil
}

// otherDescriptors returns the number of file descriptors to reserve for everything except client sockets.
// It does not depend on the tenants.
func otherDescriptors(c config.Config) (n int) {
	n = outbound.PoolConnections + botapi.MaxWebhookSockets + turnrelay.MaxConnections
	for _, a := range c.Assistants {
		n += a.Connections()
	}
	if c.Cluster.Listen != "" || c.ClusterFolders().IsMember() { // A server that becomes a cluster while running relies on spareFiles.
		n += cluster.Descriptors
	}
	return n + transferDescriptors(c) + c.HTTP.MaxConns + adminapi.InternalConns +
		webhooks.MaxConnections + push.MaxConnections + storage.DefaultMaxOpenFiles + indexFiles + spareFiles
}

// transferDescriptors returns how many file descriptors the file service and backups may need.
func transferDescriptors(c config.Config) (n int) {
	if c.Backup.S3.Set() {
		n += backup.MaxDescriptors
	}
	if c.Files.S3.Set() {
		n += objects.MaxS3Connections
	}
	return n + files.Descriptors(c.MaxTransfers())
}
