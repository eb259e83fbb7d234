// Package clusterpb holds the gRPC service of a cluster, generated from cluster.proto.
package clusterpb
