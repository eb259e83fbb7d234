// Package todos adds a shared to-do list to each conversation. It shows how to write a custom feature
// outside of Kith.
package todos

import (
	"strconv"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/policy"
	"kith.example/docs/example/todos/todospb"
)

// Feature registers the Todos methods and the "todo" custom message type.
var Feature = entity.Feature{Name: "todos", Parts: []entity.Part{
	entity.Command(add),
	entity.Command(finish),
	entity.Query(list),
	conversation.Content("todo", conversation.ContentRules{Custom: validateLink}),
}}

// maxTextBytes limits a todo's text to roughly one line on screen.
const maxTextBytes = 200

var maxTodos = policy.NewInt("max_todos", 50, policy.Setting[int]{Unit: "todos", Min: 1, Max: 100,
	About: "limits the number of open todos in a conversation. The limit is low because Todos.List returns all todos at once."})

var (
	errInvalidTodoText = entity.DefineError(entity.Invalid, "invalid_todo_text",
		"the text must be from 1 to {limit} bytes long")
	errTooManyTodos = entity.DefineError(entity.TooLarge, "too_many_todos",
		"a chat can have at most {limit} open todos; finish one first")
)

var todos = entity.TableBy[todospb.TodoKey]()

func add(tx *entity.Tx, req *todospb.AddRequest) (*todospb.AddResponse, error) {
	me, err := conversation.RequireMember(tx)
	if err != nil {
		return nil, err
	}
	if len(req.Text) == 0 || len(req.Text) > maxTextBytes {
		return nil, errInvalidTodoText.With(maxTextBytes)
	}
	open := 0
	for range todos.Scan(tx, nil) {
		open++
	}
	if most := maxTodos.Of(tx); open >= most {
		return nil, errTooManyTodos.With(most)
	}
	seq := tx.Emit(&todospb.TodoAdded{})
	todos.Put(tx, todospb.TodoKey{Seq: seq}, &todospb.Todo{Text: req.Text, Member: me.Number})
	return &todospb.AddResponse{Seq: seq}, nil
}

// finish removes a todo from the list. Any member may call it, and finishing the same todo again has no
// effect.
func finish(tx *entity.Tx, req *todospb.FinishRequest) (*todospb.FinishResponse, error) {
	if _, err := conversation.RequireMember(tx); err != nil {
		return nil, err
	}
	key := todospb.TodoKey{Seq: req.Seq}
	if todos.Has(tx, key) {
		todos.Delete(tx, key)
		tx.Emit(&todospb.TodoFinished{Seq: req.Seq})
	}
	return &todospb.FinishResponse{}, nil
}

// validateLink validates a custom message of type "todo", which links to a todo. Its data must be a
// decimal seq.
func validateLink(_ *policy.Policy, data string) error {
	if _, err := strconv.ParseUint(data, 10, 64); err != nil {
		return entity.ErrFieldInvalid.With("data", "must be the seq of a todo")
	}
	return nil
}

func list(v *entity.View, _ *todospb.ListRequest) (*todospb.ListResponse, error) {
	if _, err := conversation.RequireMember(v); err != nil {
		return nil, err
	}
	resp := &todospb.ListResponse{}
	for key, row := range todos.Scan(v, nil) {
		resp.Items = append(resp.Items, &todospb.Item{Seq: key.Seq, Text: row.Text})
	}
	return resp, nil
}
