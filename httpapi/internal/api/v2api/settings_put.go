package v2api

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi/audit"
	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/api/undoapi"
	"github.com/witan-kv/witan/httpapi/internal/auth/access"
	"github.com/witan-kv/witan/httpapi/internal/budget"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/httpapi/internal/rest"
	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/httpapi/internal/transport/clientconn"
	"github.com/witan-kv/witan/internal/apierror"
	"github.com/witan-kv/witan/internal/undo"
	"github.com/witan-kv/witan/store"
)

// A PUT of settings is an optimistic transaction: a quorum read, a comparison, and one batch that is conditional on
// the versions that were read. If a condition fails, it starts again. Only then does it know whether the view has
// changed, or whether a key was just rewritten with the same value.
//
// The batch checks the whole directory, or the lists of a merge, so a key that was added meanwhile fails it too. Only
// single keys are checked below formats.ClusterDirCheck, and where a key that the view omits is written constantly.

const (
	// maxSettingsAttempts is also how many simultaneous requests are sure to succeed, since one wins each round.
	maxSettingsAttempts = 32
	// maxIdleRaces is how many races in a row may leave the view as it was, before only single keys are checked.
	maxIdleRaces = 8
	// settingsNodeBytes is about the memory that a PUT needs for a node, apart from its key and value.
	settingsNodeBytes = 200
)

// settingsPut is one PUT of /v2/settings.
type settingsPut struct {
	*Server
	dir                   store.Key
	view                  string // "" for no condition
	prune, hidden, dryRun bool
	document              *settingsDocument
	share                 budget.Share

	keysOnly  bool   // the batch has no check of a directory
	lastView  string // of the previous attempt
	idleRaces int
}

// settingsResult is the outcome of a settingsPut.
type settingsResult struct {
	position cluster.Answer // for the headers
	index    uint64         // 0 if nothing was written: any other number would lead an undo to somebody else's change
	view     string         // of the directory as it is now, also after a dry run
	steps    []undo.Step
	spared   []string
}

// settingsResponse is SettingsResult in the OpenAPI document.
type settingsResponse struct {
	DryRun   bool             `json:"dryRun"`
	Index    uint64           `json:"index"`
	View     string           `json:"view"`
	Changes  json.RawMessage  `json:"changes"`
	Renamed  []renamedSetting `json:"renamed,omitempty"`
	Spared   []string         `json:"spared,omitempty"`
	Warnings []string         `json:"warnings,omitempty"`
}

func (s *Server) putSettings(w http.ResponseWriter, r *http.Request) error {
	p := &settingsPut{Server: s, dir: store.ParseKey(route.Rest(r)), share: s.config.Memory.ShareBeside(httpserver.BodyMemory(r))}
	defer p.share.Close()
	err := p.parse(r)
	change := &audit.Change{Op: "settings"}
	if p.dryRun {
		change.Op = "settingsDryRun"
	}
	record := access.RecordOf(r.Context())
	record.SetKey(p.dir)
	record.SetChange(change)
	if err != nil {
		return err
	}
	defer clientconn.CancelOnDisconnect(r)()
	result, err := p.run(access.WithoutRecord(r.Context()))
	if err != nil {
		failure := *s.config.Failures.V2(r, err)
		failure.InBatch = false // the client has sent no batch
		return &failure
	}
	if record != nil && !p.dryRun {
		for _, step := range result.steps {
			record.AddRange([]byte(step.Key()), nil)
		}
	}
	body := p.encode(result)
	p.share.Force(len(body))
	writeResponse(w, r, http.StatusOK, result.position, body)
	return nil
}

func (p *settingsPut) encode(result *settingsResult) []byte {
	response := settingsResponse{
		DryRun: p.dryRun, Index: result.index, View: result.view,
		Changes: undoapi.Format{Values: true}.Steps(result.steps),
		Renamed: p.document.renamed, Spared: result.spared,
	}
	if len(response.Renamed) > 0 {
		response.Warnings = append(response.Warnings, "Some names are changed, because a key is a path; "+wholeFileAdvice+".")
	}
	if len(response.Spared) > 0 {
		response.Warnings = append(response.Warnings, "Keys of locks or elections that are in use are left alone.")
	}
	body, _ := json.Marshal(response) // it has only strings, numbers, booleans and valid JSON
	return append(body, '\n')
}

func (p *settingsPut) parse(r *http.Request) (err error) {
	q := rest.NewStrictQuery(r.URL.RawQuery)
	p.dryRun = q.Bool("dryRun")
	p.view = q.Text("view")
	p.prune = q.Bool("prune")
	p.hidden = q.Bool("hidden")
	if err := q.Err(); err != nil {
		return reply.NewV2Error(apierror.V2InvalidField, err.Error())
	}
	if p.dir.IsRoot() { // an unset shell variable must not prune the whole cluster
		return reply.NewV2Error(apierror.V2InvalidField, "name a directory, as in PUT /v2/settings/app")
	}
	if err := p.mayReadBelow(r.Context(), p.dir); err != nil {
		return err
	}
	p.encodeSlots <- struct{}{} // they bound the memory until it is reserved
	defer func() { <-p.encodeSlots }()
	if p.document, err = parseSettingsDocument(httpserver.ReceivedBody(r), p.dir, p.config.MaxValueBytes); err != nil {
		return err
	}
	return p.reserve(nil)
}

// reserve takes the memory for the document and the present nodes from the member's budget.
func (p *settingsPut) reserve(present []undo.Node) error {
	size := p.document.bytes + settingsNodeBytes*(len(p.document.nodes)+len(present))
	for _, n := range present {
		size += len(n.Key) + len(n.Value)
	}
	if missing := size - p.share.Held(); missing > reply.Chunk && !p.share.Take(missing) {
		return budget.ErrExhausted
	}
	return nil
}

func (p *settingsPut) run(ctx context.Context) (*settingsResult, error) {
	for range maxSettingsAttempts {
		if result, err := p.attempt(ctx); !errors.Is(err, undoapi.ErrRaced) {
			return result, err
		}
	}
	return nil, &reply.V2Error{
		Status: http.StatusConflict, Code: apierror.V2CompareFailed,
		Cause: fmt.Sprintf("nothing was changed, because other clients keep writing to %s; repeat the request", p.dir),
	}
}

func (p *settingsPut) attempt(ctx context.Context) (*settingsResult, error) {
	present, result, err := p.read(ctx)
	if err != nil {
		return nil, err
	}
	if p.view != "" && p.view != result.view {
		return nil, &store.Error{Code: store.CodeCompareFailed, Index: result.position.Index, Cause: fmt.Sprintf(
			`nothing was changed, because the values in %s are not those of "view"; read them again, with the same "hidden" as here`, p.dir)}
	}
	p.noteView(result.view)
	plan, err := p.plan(present)
	if err != nil {
		return nil, err
	}
	result.steps = plan.steps
	result.spared = plan.spared
	if len(plan.steps) == 0 {
		return result, nil
	}
	ops, err := p.batchOf(plan, present)
	if err != nil {
		return nil, err
	}
	batch := store.Command{Op: store.OpBatch, Batch: ops, Time: p.config.Now().UnixMilli()}
	if p.dryRun {
		return result, p.mayWrite(ctx, &batch)
	}
	a, err := p.backend.Do(ctx, batch, 0)
	if rejected, ok := errors.AsType[*store.Error](err); ok && rejected.Code == store.CodeInvalidField && ops[0].Op == store.OpCheckDir {
		p.keysOnly = true
		return p.attempt(ctx)
	}
	if hasRaced(err) {
		return nil, undoapi.ErrRaced
	}
	if err != nil {
		return nil, err
	}
	return &settingsResult{position: a, index: a.Index, view: p.viewOf(plan.after), steps: plan.steps, spared: plan.spared}, nil
}

// noteView counts the attempts that find the view of the one before.
func (p *settingsPut) noteView(view string) {
	if view != p.lastView {
		p.lastView, p.idleRaces = view, 0
		return
	}
	p.idleRaces++
	p.keysOnly = p.keysOnly || p.idleRaces == maxIdleRaces
}

// mayWrite fails as a command would for lack of a permission.
func (s *Server) mayWrite(ctx context.Context, cmd *store.Command) error {
	grant, err := s.config.Guard.CallerOf(ctx).Grant(ctx)
	if err != nil {
		return err
	}
	return s.backend.checkCommand(ctx, grant, cmd)
}

// read returns all nodes below the directory, and the result of a request that changes none of them.
func (p *settingsPut) read(ctx context.Context) (present []undo.Node, _ *settingsResult, _ error) {
	a, err := p.backend.Get(ctx, cluster.Read{Key: p.dir, Recursive: true, Quorum: true})
	defer closeTree(a)
	if e, ok := errors.AsType[*store.Error](err); ok && e.Code == store.CodeKeyNotFound {
		return nil, &settingsResult{position: cluster.Answer{Index: e.Index}, view: viewOf([]byte(missingSettings))}, nil
	}
	if err != nil {
		return nil, nil, err
	}
	if a.Tree == nil {
		return nil, nil, &store.Error{Code: store.CodeNotDir, Cause: p.dir.String(), Index: a.Index}
	}
	p.encodeSlots <- struct{}{}
	defer func() { <-p.encodeSlots }()
	err = walkSettings(a.Tree, store.Scope{Key: p.dir, Hidden: true}, func(n undo.Node) { present = append(present, n) })
	if err != nil {
		return nil, nil, err
	}
	return present, &settingsResult{position: a, view: p.viewOf(present)}, p.reserve(present)
}

// batchOf returns the operations of a plan, if they fit into a batch and leave a directory that a GET can serve.
func (p *settingsPut) batchOf(plan *settingsPlan, present []undo.Node) ([]store.Command, error) {
	var ops []store.Command
	for _, step := range plan.steps {
		ops = appendOps(ops, step)
	}
	ops = slices.Concat(p.guards(plan, present, len(ops)), ops)
	// This comes first, because the errors below advise "witanctl load", which the same limits would stop.
	if err := p.checkLimits(ops); err != nil {
		return nil, err
	}
	var batchBytes, dirBytes int
	for i := range ops {
		batchBytes += len(ops[i].Key.String()) + len(ops[i].Value)
	}
	for _, n := range plan.after {
		dirBytes += len(n.Key) - len(p.document.prefix) + len(n.Value)
	}
	switch {
	case !store.FitsBatch(ops):
		return nil, documentTooLarge("it needs %d operations, including its guards, and a batch has at most %d", len(ops), store.MaxBatchOps)
	case batchBytes > p.config.MaxBatchBytes:
		return nil, documentTooLarge("it needs %d bytes, more than --max-batch-bytes %d allows", batchBytes, p.config.MaxBatchBytes)
	case len(plan.after) > maxSettingsNodes || dirBytes > maxSettingsBytes:
		return nil, documentTooLarge("%s would exceed the %d keys and directories or the %d MiB that /v2/settings serves",
			p.dir, maxSettingsNodes, maxSettingsBytes>>20)
	}
	return ops, nil
}
