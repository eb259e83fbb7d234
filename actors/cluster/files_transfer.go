package cluster

import (
	"context"
	"errors"
	"io"
	"os"

	"kith.example/actors/cluster/clusterpb"
	"kith.example/actors/cluster/transport"
	"kith.example/storage/objects"
)

// putObject sends length bytes of body to a peer, and waits until the peer has stored them.
func (g *group) putObject(ctx context.Context, p *peer, name string, length int64, body io.Reader) error {
	stream, err := g.transport.BulkTo(p.address()).PutObject(ctx)
	if err != nil {
		return err
	}
	if err = stream.Send(&clusterpb.PutObjectRequest{Name: name, Length: length}); err == nil {
		_, err = io.Copy(transport.ChunkWriter(func(c *clusterpb.Chunk) error { return stream.Send(&clusterpb.PutObjectRequest{Data: c.Data}) }), body)
	}
	if err == nil || err == io.EOF { // After EOF, the reply has the cause.
		_, err = stream.CloseAndRecv()
	}
	return err
}

// PutObject implements clusterpb.ClusterServer.
func (s service) PutObject(stream clusterpb.Cluster_PutObjectServer) error {
	f := s.files.Load()
	if f == nil {
		return errNodeStarting
	}
	first, err := stream.Recv()
	if err == nil {
		err = f.storeCopy(stream.Context(), objects.Object{Name: first.Name, Bytes: first.Length}, transport.NewChunkReader(stream.Recv))
	}
	if err != nil {
		return err
	}
	return stream.SendAndClose(&clusterpb.Empty{})
}

// getObject opens an object on another node. Cancel ctx to close it.
func (g *group) getObject(ctx context.Context, from transport.Address, req *clusterpb.GetObjectRequest) (io.Reader, error) {
	stream, err := g.transport.BulkTo(from).GetObject(ctx, req)
	if err == nil {
		_, err = stream.Recv()
	}
	if err != nil {
		return nil, err
	}
	return transport.NewChunkReader(stream.Recv), nil
}

// GetObject implements clusterpb.ClusterServer.
func (s service) GetObject(req *clusterpb.GetObjectRequest, stream clusterpb.Cluster_GetObjectServer) error {
	f := s.files.Load()
	if f == nil {
		return errNodeStarting
	}
	return s.SendChunks(stream.Send, func(send transport.ChunkWriter) error {
		body, err := f.openLocal(stream.Context(), req)
		if errors.Is(err, objects.ErrNotFound) || errors.Is(err, os.ErrNotExist) {
			return errPeerObjectNotFound
		}
		if err != nil {
			return err
		}
		defer body.Close() //nolint:errcheck // Read-only.
		if err = send(&clusterpb.Chunk{}); err == nil {
			_, err = io.CopyN(send, body, req.Length)
		}
		return err
	})
}

func (f *Files) openLocal(ctx context.Context, req *clusterpb.GetObjectRequest) (io.ReadCloser, error) {
	if req.Upload {
		return f.uploads.OpenUpload(req.Name, req.UploadValidBytes, req.Length)
	}
	return f.Store.Open(ctx, req.Name, req.Offset, req.Length)
}

// DeleteObject implements clusterpb.ClusterServer.
func (s service) DeleteObject(_ context.Context, req *clusterpb.DeleteObjectRequest) (*clusterpb.Empty, error) {
	f := s.files.Load()
	if f == nil {
		return nil, errNodeStarting
	}
	return &clusterpb.Empty{}, f.uploads.DeleteCopy(req.Name)
}
