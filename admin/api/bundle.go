package api

import (
	"context"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/api/edit"
	"github.com/ticketing-io/ticketing/admin/internal/diagnosis"
	"github.com/ticketing-io/ticketing/core/config/revision"
	"github.com/ticketing-io/ticketing/core/replica"
	"github.com/ticketing-io/ticketing/internal/base/safedecode"
)

// MaxBundleRequest is the size of the largest BundleRequest in bytes. It has room for an appliance.iso.
const MaxBundleRequest = 4 << 20

// The values of Bundle.Source.
const (
	BundleInstalled = "installed" // the files beside the configuration file
	BundleReceived  = "received"  // the files of an apply, in the data directory
)

// The values of BundleCredential.Kind.
const (
	ClientCredential = "client token"
	AdminCredential  = "admin credential"
	CACredential     = "CA" // it stands for all certificates that the CA has signed
	// OperatorCredential stands for all certificates that an operator has had so far.
	OperatorCredential = "operator certificate"
)

// Bundles is the side of a node that takes its files from a bundle. Its errors are *answer.Problem.
type Bundles interface {
	// Status describes the configuration in effect.
	Status() Bundle
	// Apply validates the files of a request from an operator with this certificate chain. Unless it is a
	// dry run, it stores them and puts them into effect.
	Apply(ctx context.Context, request BundleRequest, operator []*x509.Certificate) (BundlePlan, error)
	// Restart makes the node drain and start again as soon as answered is closed. It returns at once.
	Restart(answered <-chan struct{}) error
	// Restored reports that a backup was restored on this node.
	Restored()
}

// Bundle describes the configuration that a node uses.
type Bundle struct {
	Node     string             `json:"node"`               // empty on a single server
	Allowed  bool               `json:"allowed"`            // cluster.allow_apply
	Revision *revision.Revision `json:"revision,omitempty"` // nil for files that no bundle has installed
	Source   string             `json:"source"`
	// TakenRevision is the number of the later revision whose credentials the node has taken from another node, or 0.
	TakenRevision int `json:"taken_revision,omitempty"`
	// Taken is that revision itself, or nil. Versions before 0.8.0 report only its number.
	Taken json.RawMessage `json:"taken,omitempty"`
	// Copy is "needed" if the node's newest revision came from a console, "made" once an admin has fetched it here, or "unknown".
	Copy string `json:"copy,omitempty"`
	// NeedRestart are the settings that differ from those with which the node has started.
	NeedRestart []string `json:"need_restart"`
	// Returned says why the node could not start with the settings of Revision, and uses its previous ones.
	Returned string `json:"returned,omitempty"`
	// Unconfirmed says why the node may accept credentials that an apply has revoked.
	Unconfirmed string `json:"unconfirmed,omitempty"`
	// Start is different after each restart.
	Start string `json:"start"`
	// FirstStart is nil unless the node is empty, and waits for earlier locks to expire.
	FirstStart *FirstStart `json:"first_start,omitempty"`
	// Founders is nil unless the node is empty and not in a cluster yet. It then has the raft addresses of the members with
	// which the node would start a cluster, by their IDs. Only a restart changes them.
	Founders map[string]string `json:"founders,omitempty"`
	// LostData means that the node is empty, although it or another founder has served before.
	LostData bool `json:"lost_data,omitempty"`
	// ConsoleFallback means that the console serves the node's own certificate for names that a company's lacks. Versions
	// before 0.9.0 don't.
	ConsoleFallback bool `json:"console_fallback,omitempty"`
	// UnusedFiles are the bundle's files of tokens and users that the node's settings don't name. No revocation in them
	// takes effect there. Versions before 0.9.0 don't report them.
	UnusedFiles []string `json:"unused_files,omitempty"`
}

// FirstStart is the wait of an empty node that may have served before.
type FirstStart struct {
	Reason    string `json:"reason"` // it doesn't change during the wait
	Remaining int64  `json:"remaining_ms"`
}

// BundleRequest is the body of apply-bundle.
type BundleRequest struct {
	Files  map[string][]byte `json:"files"` // by their paths in the bundle's directory nodes/ID
	DryRun bool              `json:"dry_run"`
	Reason string            `json:"reason"`
}

// BundlePlan says what a BundleRequest changes on a node. It contains no secret.
type BundlePlan struct {
	Done     bool            `json:"done"`  // false after a dry run
	Files    []string        `json:"files"` // that change
	Settings []SettingChange `json:"settings"`
	// Added and Revoked compare secrets: a new secret for a name is in both, and a new name for a secret in neither.
	Added   []BundleCredential `json:"added"`
	Revoked []BundleCredential `json:"revoked"`
	Changed []BundleCredential `json:"changed"` // the secret stays, with other rights
	// Kept are the changes that were made on the machine, and stay in effect.
	Kept []string `json:"kept"`
	// NeedRestart are the settings that take effect only after a restart.
	NeedRestart []string `json:"need_restart"`
	// NeedInstall are the files that differ from the installed ones, and that only install.sh can replace.
	NeedInstall []string `json:"need_install"`
	// NeedKey are the certificates that the node doesn't take, because neither it nor the request has their keys.
	NeedKey []string `json:"need_key,omitempty"`
}

// SettingChange is a setting with its old and its new value. A missing value is empty.
type SettingChange struct {
	Key  string `json:"key"`
	From string `json:"from"`
	To   string `json:"to"`
}

// BundleCredential names something that gives access to a node.
type BundleCredential struct {
	Kind string `json:"kind"`
	Name string `json:"name"`
}

// String returns the kind and the name.
func (c BundleCredential) String() string { return c.Kind + " " + c.Name }

func (a *API) bundle(w http.ResponseWriter, _ *http.Request) error {
	status := Bundle{Source: BundleInstalled, NeedRestart: []string{}}
	if a.Bundles != nil {
		status = a.Bundles.Status()
	}
	status.Start = a.run
	st := a.Node.State()
	if st.Wait != nil {
		status.FirstStart = &FirstStart{st.Wait.Reason, st.Wait.Remaining.Milliseconds()}
	}
	if st.Records.Founding {
		status.Founders, status.LostData = map[string]string{}, st.Records.LostData
		for _, m := range a.Node.Members() {
			status.Founders[m.ID] = m.Raft
		}
	}
	answer.JSON(w, status)
	return nil
}

// operatorOf returns the certificate chain of the operator who sent a request, or an error for any other sender.
func (a *API) operatorOf(r *http.Request) ([]*x509.Certificate, error) {
	var chain []*x509.Certificate
	if a.Bundles != nil {
		chain = a.Operator(r.Context())
	}
	if len(chain) == 0 {
		return nil, answer.Problem{
			Status: http.StatusForbidden, Code: answer.Forbidden,
			Message: "this action needs an operator's certificate: a node's certificate, a token, a session or the local socket is not enough",
		}.WithHint(answer.NothingChanged, "Run ticketing apply with the bundle, which has the certificates of its admins.")
	}
	return chain, nil
}

// applyBundle gives this node the files of a bundle. The audit log has each attempt except a dry run, also
// one without an operator's certificate.
func (a *API) applyBundle(w http.ResponseWriter, r *http.Request) error {
	request, err := readBundleRequest(w, r)
	if err != nil {
		return err
	}
	of := &action{Reason: request.Reason}
	sent, err := revision.Parse(request.Files[revision.File])
	if err == nil {
		of.ID = "revision " + sent.String()
	}

	var plan BundlePlan
	apply := func(ctx context.Context) error {
		operator, err := a.operatorOf(r)
		if err != nil {
			return err
		}
		plan, err = a.Bundles.Apply(ctx, request, operator)
		of.added, of.revoked = listOf(plan.Added), listOf(plan.Revoked)
		return err
	}
	if request.DryRun {
		err = apply(r.Context())
	} else {
		err = a.perform(r, "apply-bundle", of, apply)
	}
	if err == nil {
		answer.JSON(w, plan)
	}
	return err
}

// describer is a Bundles that keeps the cluster's description. Bundles itself is released, so it can't gain a method.
type describer interface {
	Description() ([]byte, error)
	MarkCopied(revision int) error
}

// describerFor returns the node's describer if the request is from an operator.
func (a *API) describerFor(r *http.Request) (describer, error) {
	if _, err := a.operatorOf(r); err != nil {
		return nil, err
	}
	node, ok := a.Bundles.(describer)
	if !ok {
		return nil, &answer.Problem{Status: http.StatusConflict, Code: answer.Rejected, Message: "this server doesn't keep a description"}
	}
	return node, nil
}

// pullBundle sends the cluster's description, which contains secrets. The audit log has each attempt.
func (a *API) pullBundle(w http.ResponseWriter, r *http.Request) error {
	body, err := readAction(w, r)
	if err != nil {
		return err
	}
	var description []byte
	err = a.perform(r, "pull-bundle", body, func(context.Context) error {
		node, err := a.describerFor(r)
		if err != nil {
			return err
		}
		description, err = node.Description()
		return err
	})
	if err == nil {
		answer.JSON(w, map[string][]byte{"description": description})
	}
	return err
}

// confirmPull is a request of its own, because a pull can still fail after it has fetched the description.
func (a *API) confirmPull(w http.ResponseWriter, r *http.Request) error {
	var saved edit.Saved
	if err := readStrict(w, r, maxBody, &saved); err != nil {
		return err
	}
	node, err := a.describerFor(r)
	if err != nil {
		return err
	}
	err = node.MarkCopied(saved.Revision)
	return answerUnless(err, w, struct{}{})
}

func readBundleRequest(w http.ResponseWriter, r *http.Request) (request BundleRequest, err error) {
	if err := allowTime(w, ConfigureTime); err != nil {
		return request, err
	}
	data, err := io.ReadAll(http.MaxBytesReader(w, r.Body, MaxBundleRequest))
	if _, big := errors.AsType[*http.MaxBytesError](err); big {
		return request, tooLarge("configuration", MaxBundleRequest)
	}
	if err != nil {
		return request, badRequest("cannot read the request body")
	}
	if err := safedecode.Settings.StrictJSON(data, &request); err != nil {
		return request, badBody(data, err, "request body must be a JSON object with files in base64, dry_run and reason")
	}
	return request, checkReason(request.Reason)
}

// maxListed limits a list of credentials in the audit log, in bytes.
const maxListed = 1000

// listOf returns credentials as one text. If they are too many, it ends with the number of the others.
func listOf[T any](credentials []T) string {
	var names []string
	size := 0
	for i, c := range credentials {
		size += len(fmt.Sprint(c))
		if size > maxListed {
			names = append(names, fmt.Sprintf("and %d more", len(credentials)-i))
			break
		}
		names = append(names, fmt.Sprint(c))
	}
	return strings.Join(names, ", ")
}

// restartNode makes this node start again, so that it uses the settings that wait for that.
func (a *API) restartNode(w http.ResponseWriter, r *http.Request) error {
	body, err := readAction(w, r)
	if err != nil {
		return err
	}
	answered := make(chan struct{})
	defer close(answered)
	err = a.do(w, r, "restart-node", body, func(context.Context) error {
		if _, err := a.operatorOf(r); err != nil {
			return err
		}
		if err := checkSpare(a.Node.State().ID, a.Node.Members()); err != nil {
			return err
		}
		if err := a.checkInPlace(); err != nil {
			return err
		}
		return a.Bundles.Restart(answered)
	})
	if err != nil {
		return err
	}
	return ignored(http.NewResponseController(w).Flush())
}

// checkSpare returns an error if this node knows that the cluster has a majority only with it. A cluster of one
// voter restarts like a single server.
func checkSpare(self string, members []replica.MemberState) error {
	if slices.ContainsFunc(members, func(m replica.MemberState) bool { return m.Health == replica.HealthUnknown }) {
		return nil // the sender has asked the leader, who knows more
	}
	healthy, voters := diagnosis.HealthyVoters(members)
	others := slices.DeleteFunc(slices.Clone(members), func(m replica.MemberState) bool { return m.ID == self })
	healthyOthers, _ := diagnosis.HealthyVoters(others)
	quorum := voters/2 + 1

	needed := voters > 1 && healthy >= quorum && healthyOthers < quorum
	if !needed {
		return nil
	}
	return &answer.Problem{
		Status: http.StatusConflict, Code: answer.Rejected,
		Message: fmt.Sprintf("the cluster needs node %s for its majority: %d of %d voters are healthy", self, healthy, voters),
		Hint:    "The node was not restarted. Make the other voters healthy, or add one.",
	}
}
