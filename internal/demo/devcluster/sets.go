package devcluster

import (
	"context"
	"crypto/rand"
	"errors"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"kith.example/actors/cluster/health"
	"kith.example/gateway/adminapi"
)

// setupTimeout limits the waits for the S3 server and for the nodes of the second set.
const setupTimeout = time.Minute

// StartS3 runs the versitygw program until ctx is done, and makes the nodes store their files in it.
func (d *Cluster) StartS3(ctx context.Context, program string) error {
	free, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	address := free.Addr().String()
	secret := rand.Text()
	dir := filepath.Join(d.Dir, "s3")
	buckets := filepath.Join(dir, "buckets")
	attributes := filepath.Join(dir, "attributes")
	secretFile := filepath.Join(dir, "secret")
	cmd := exec.CommandContext(ctx, program, "--quiet", "--keep-alive", "--port", address, "posix", "--sidecar", attributes, buckets)
	cmd.Env = []string{"ROOT_ACCESS_KEY=kith", "ROOT_SECRET_KEY=" + secret}
	cmd.Stderr = os.Stderr
	cmd.SysProcAttr = childAttributes()
	if err := errors.Join(free.Close(), os.MkdirAll(filepath.Join(buckets, "kith"), 0o700), os.Mkdir(attributes, 0o700),
		os.WriteFile(secretFile, []byte(secret), 0o600), cmd.Start()); err != nil {
		return err
	}
	d.children.Go(func() { _ = cmd.Wait() }) // The process is always killed.
	for _, setting := range []string{"url=http://" + address, "bucket=kith", "access_key=kith", "secret_key_file=" + secretFile} {
		d.flags = append(d.flags, "--set=files.s3."+setting)
	}
	return awaitSetup(ctx, func() bool {
		conn, err := net.Dial("tcp", address)
		return err == nil && conn.Close() == nil
	})
}

// split moves half of the shards to the nodes that did not become voters.
func (d *Cluster) split(ctx context.Context) error {
	healthy := func() bool { return health.IsHealthy(d.PollStatus(ctx), d.Nodes, SetSize) }
	if err := awaitSetup(ctx, healthy); err != nil {
		return err
	}
	req := adminapi.ClusterRequest{Do: adminapi.ClusterSplit}
	for _, n := range d.PollStatus(ctx).Nodes {
		if n.Role == "learner" {
			req.Onto = append(req.Onto, n.Name)
		}
	}
	if err := d.changeCluster(req, new(any)); err != nil {
		return err
	}
	return awaitSetup(ctx, healthy)
}

func awaitSetup(ctx context.Context, done func() bool) error {
	ctx, cancel := context.WithTimeout(ctx, setupTimeout)
	defer cancel()
	for ctx.Err() == nil && !done() {
		time.Sleep(PollInterval)
	}
	return ctx.Err()
}
