package transport

import (
	"context"
	"crypto/ed25519"
	"fmt"
	"net"
	"path"
	"sync"
	"sync/atomic"
	"testing"

	"google.golang.org/protobuf/reflect/protoreflect"

	"kith.example/actors/cluster/clusterpb"
)

// contractNode implements Cluster.Invoke as a node does.
type contractNode struct {
	clusterpb.UnimplementedClusterServer
	handlers Handlers
}

func (n *contractNode) Invoke(_ context.Context, req *clusterpb.InvokeRequest) (*clusterpb.InvokeResponse, error) {
	return n.handlers.Invoke(req)
}

func TestMethod_RunsOnceUnderAnyTwoContracts(t *testing.T) {
	for name, test := range map[string]struct {
		contract uint32 // the caller's
		released bool   // the node has no Control service
		want     string
	}{
		"released node":              {contract: 1, released: true, want: "[Invoke]"},
		"during the upgrade":         {contract: 1, want: "[Invoke]"},
		"released node in other set": {contract: 2, released: true, want: "[Invoke]"},
		"after the upgrade":          {contract: 2, want: "[Settled]"},
	} {
		t.Run(name, func(t *testing.T) {
			client, err := NewClient(make([]byte, ed25519.SeedSize))
			if err != nil {
				t.Fatal(err)
			}
			defer client.Close()
			client.Contract = func() uint32 { return test.contract }

			var mu sync.Mutex
			var arrived []string
			var runs atomic.Int32
			server := NewServer(client, NewScope(), func(_ context.Context, method string) error {
				mu.Lock()
				defer mu.Unlock()
				arrived = append(arrived, path.Base(method))
				return nil
			})
			node := &contractNode{}
			method := NewMethod(clusterpb.ControlClient.Settled, EmptyCodec, BoolCodec)
			method.Handle(&node.handlers, func(struct{}) (bool, error) { return runs.Add(1) == 1, nil })
			clusterpb.RegisterClusterServer(server, node)
			if !test.released {
				node.handlers.Register(server)
			}
			l, err := net.Listen("tcp", "127.0.0.1:0")
			if err != nil {
				t.Fatal(err)
			}
			go func() { _ = server.Serve(NewListener(l, func(KeyPin) Role { return RoleNode })) }() // Returns after Stop.
			defer server.Stop()

			first, err := method.Call(t.Context(), client, Address{Addr: l.Addr().String()}, struct{}{})
			mu.Lock()
			defer mu.Unlock()
			if got := fmt.Sprint(arrived); err != nil || !first || got != test.want {
				t.Errorf("Call = %t, %v through %s; want true through %s", first, err, got, test.want)
			}
		})
	}
}

func TestProcedureNames_BelongToMethods(t *testing.T) {
	methods := clusterpb.File_actors_cluster_clusterpb_control_proto.Services().Get(0).Methods()
	for name := range procedureNames {
		if methods.ByName(protoreflect.Name(name)) == nil {
			t.Errorf("control.proto has no method %s", name)
		}
	}
}
