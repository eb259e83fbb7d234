package engine

import (
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	pb "kith.example/sdk/go/e2ee/enginepb"
	"kith.example/sdk/go/e2ee/internal/device"
)

// A host implements device.Host with outputs, and suspends the current task until their answers arrive.
type host struct{ *Engine }

// A pendingOutput is an output that waits for its answer.
type pendingOutput struct {
	task   *task
	answer *pb.Answer
}

func (e *Engine) ask(out *pb.Output) (*pb.Answer, error) {
	e.lastID++
	out.Id = e.lastID
	waiting := &pendingOutput{task: e.tasks.current}
	e.pending[out.Id] = waiting
	e.emit(out)
	e.tasks.park()
	if failure := waiting.answer.Error; failure != nil {
		return nil, &device.Error{Code: failure.Code, Reason: failure.Reason, Message: failure.Message, Params: failure.Params}
	}
	return waiting.answer, nil
}

// askStorage reports any failure with the code "storage", so that no request is dropped because of it.
func (e *Engine) askStorage(out *pb.Output) (*pb.Answer, error) {
	answer, err := e.ask(out)
	if err != nil {
		device.ErrorOf(err).Code = "storage"
	}
	return answer, err
}

func (h host) Now() time.Time { return time.UnixMilli(h.now) }

func (h host) Call(method string, req, resp proto.Message) error {
	body, err := h.marshal(req)
	if err != nil {
		return err
	}
	answer, err := h.ask(&pb.Output{Type: &pb.Output_Call{Call: &pb.Call{Method: method, Body: body}}})
	if err != nil {
		return err
	}
	if err := h.unmarshal(answer.Body, resp); err != nil {
		return &device.Error{Code: "offline", Reason: "invalid_response", Message: "the server's response is malformed"}
	}
	return nil
}

func (h host) Read(prefix string) (map[string][]byte, error) {
	h.tasks.exclusive = h.tasks.current
	answer, err := h.askStorage(&pb.Output{Type: &pb.Output_Read{Read: &pb.Read{Prefix: prefix}}})
	rows := make(map[string][]byte, len(answer.GetRows()))
	for _, row := range answer.GetRows() {
		rows[row.Key] = row.Value
	}
	return rows, err
}

func (h host) Write(changes map[string][]byte) error {
	write := &pb.Write{}
	for key, value := range changes {
		write.Rows = append(write.Rows, &pb.Row{Key: key, Value: value})
	}
	h.tasks.exclusive = h.tasks.current
	_, err := h.askStorage(&pb.Output{Type: &pb.Output_Write{Write: write}})
	return err
}

func (h host) file(op *pb.FileOperation) (*pb.Answer, error) {
	return h.askStorage(&pb.Output{Type: &pb.Output_File{File: op}})
}

func (h host) FileSize(name string) (int64, error) {
	answer, err := h.file(&pb.FileOperation{Type: pb.FileOperation_SIZE, Name: name})
	return int64(answer.GetSize()), err
}

func (h host) ReadFile(name string, offset int64, size int) ([]byte, error) {
	answer, err := h.file(&pb.FileOperation{Type: pb.FileOperation_READ, Name: name, Offset: uint64(offset), Size: uint32(size)})
	return answer.GetData(), err
}

// readSource keeps the host's error code, because a missing source fails its message for good.
func (h host) readSource(source string, offset int64, size int) ([]byte, error) {
	op := &pb.FileOperation{Type: pb.FileOperation_READ_SOURCE, Name: source, Offset: uint64(offset), Size: uint32(size)}
	answer, err := h.ask(&pb.Output{Type: &pb.Output_File{File: op}})
	return answer.GetData(), err
}

func (h host) AppendFile(name string, data []byte) error {
	_, err := h.file(&pb.FileOperation{Type: pb.FileOperation_APPEND, Name: name, Data: slices.Clone(data)})
	return err
}

func (h host) DeleteFile(name string) error {
	_, err := h.file(&pb.FileOperation{Type: pb.FileOperation_DELETE, Name: name})
	return err
}

func (h host) Upload(name, path string) error {
	_, err := h.ask(&pb.Output{Type: &pb.Output_Transfer{Transfer: &pb.Transfer{Name: name, Path: path, Upload: true}}})
	return err
}

func (h host) Download(name, path string, maxBytes int64) error {
	_, err := h.ask(&pb.Output{Type: &pb.Output_Transfer{Transfer: &pb.Transfer{Name: name, Path: path, MaxBytes: uint64(maxBytes)}}})
	return err
}

func (h host) Yield(work func()) {
	h.tasks.unlock(deviceLock)
	defer h.tasks.lock(deviceLock)
	work()
}
