package mirror

import (
	"context"
	"errors"
	"io"
	"os"

	"kith.example/actors/cluster/clusterpb"
	"kith.example/actors/cluster/peers"
	"kith.example/actors/cluster/transport"
	"kith.example/storage/objects"
)

// putObject sends length bytes of body to a peer, and waits until the peer has stored them.
func (g *Cluster) putObject(ctx context.Context, p *peers.Peer, name string, length int64, body io.Reader) error {
	stream, err := g.Transport.BulkTo(p.Address()).PutObject(ctx)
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

// ServePutObject stores the object in a stream.
func (f *Files) ServePutObject(stream clusterpb.Cluster_PutObjectServer) error {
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
func (g *Cluster) getObject(ctx context.Context, from transport.Address, req *clusterpb.GetObjectRequest) (io.Reader, error) {
	stream, err := g.Transport.BulkTo(from).GetObject(ctx, req)
	if err == nil {
		_, err = stream.Recv()
	}
	if err != nil {
		return nil, err
	}
	return transport.NewChunkReader(stream.Recv), nil
}

// ServeGetObject streams the local copy of an object.
func (f *Files) ServeGetObject(s *transport.Scope, req *clusterpb.GetObjectRequest, stream clusterpb.Cluster_GetObjectServer) error {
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

// DeleteCopy deletes the local copy of an object or of an unfinished upload.
func (f *Files) DeleteCopy(name string) error { return f.uploads.DeleteCopy(name) }
