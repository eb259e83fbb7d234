package device_test

import (
	"fmt"
	"testing"

	"google.golang.org/protobuf/proto"

	"kith.example/sdk/go/e2ee/engine"
	pb "kith.example/sdk/go/e2ee/enginepb"
	"kith.example/sdk/go/e2ee/internal/device"
)

// recordOpen opens an engine on a store, and returns the inputs that this took.
func recordOpen(b *testing.B, cfg device.Config) (inputs [][]byte) {
	e := engine.New()
	defer e.Close()
	for queue := []*pb.Input{{Type: &pb.Input_Open{Open: &pb.Open{UserId: cfg.User}}}}; len(queue) > 0; queue = queue[1:] {
		input, err := proto.Marshal(queue[0])
		if err != nil {
			b.Fatal(err)
		}
		inputs = append(inputs, input)
		for _, out := range e.Exchange(queue[0]).Outputs {
			if failure := out.GetReply().GetError(); failure != nil {
				b.Fatal(failure)
			}
			answer := &pb.Answer{Id: out.Id}
			if read := out.GetRead(); read != nil {
				rows, _ := cfg.Host.Read(read.Prefix) // The store is in memory.
				for key, value := range rows {
					answer.Rows = append(answer.Rows, &pb.Row{Key: key, Value: value})
				}
			}
			if out.Id != 0 {
				queue = append(queue, &pb.Input{Type: &pb.Input_Answer{Answer: answer}})
			}
		}
	}
	return inputs
}

// BenchmarkOpen measures the engine's work from `open` until the host has all chats.
func BenchmarkOpen(b *testing.B) {
	for _, chats := range []uint64{200, 2000} {
		b.Run(fmt.Sprintf("100000 messages in %d chats", chats), func(b *testing.B) {
			inputs := recordOpen(b, device.StoreWith(b, chats, 100_000/chats))
			for b.Loop() {
				e := engine.New()
				for _, input := range inputs {
					e.ExchangeBytes(input)
				}
				e.Close()
			}
		})
	}
}
