package api

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/api/edit"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/internal/diagnosis"
	"github.com/ticketing-io/ticketing/core/config/revision"
	"github.com/ticketing-io/ticketing/core/replica"
	"github.com/ticketing-io/ticketing/internal/base/safedecode"
)

// Bundles is the side of a node that takes its files from a bundle. Its errors are *answer.Problem.
type Bundles interface {
	// Status describes the configuration in effect.
	Status() apitypes.Bundle
	// Apply validates the files of a request from an operator with this certificate chain. Unless it is a
	// dry run, it stores them and puts them into effect.
	Apply(ctx context.Context, request apitypes.BundleRequest, operator []*x509.Certificate) (apitypes.BundlePlan, error)
	// Restart makes the node drain and start again as soon as answered is closed. It returns at once.
	Restart(answered <-chan struct{}) error
	// Restored reports that a backup was restored on this node.
	Restored()
	// Description returns the cluster's description, which contains secrets.
	Description() ([]byte, error)
	// MarkCopied notes that an operator has saved the description of a revision.
	MarkCopied(revision int) error
}

func (a *configRoutes) bundle(w http.ResponseWriter, _ *http.Request) error {
	status := apitypes.Bundle{Source: apitypes.BundleInstalled, NeedRestart: []string{}}
	if a.Bundles != nil {
		status = a.Bundles.Status()
	}
	status.Start = a.run
	st := a.Node.State()
	if st.Wait != nil {
		status.FirstStart = &apitypes.FirstStart{Reason: st.Wait.Reason, Remaining: st.Wait.Remaining.Milliseconds()}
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
func (a *configRoutes) operatorOf(r *http.Request) ([]*x509.Certificate, error) {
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
func (a *configRoutes) applyBundle(w http.ResponseWriter, r *http.Request) error {
	request, err := readBundleRequest(w, r)
	if err != nil {
		return err
	}
	of := &action{Reason: request.Reason}
	sent, err := revision.Parse(request.Files[revision.File])
	if err == nil {
		of.ID = "revision " + sent.String()
	}

	var plan apitypes.BundlePlan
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
		err = a.actions.perform(r, "apply-bundle", of, apply)
	}
	if err == nil {
		answer.JSON(w, plan)
	}
	return err
}

// pullBundle sends the cluster's description, which contains secrets. The audit log has each attempt.
func (a *configRoutes) pullBundle(w http.ResponseWriter, r *http.Request) error {
	body, err := readAction(w, r)
	if err != nil {
		return err
	}
	var description []byte
	err = a.actions.perform(r, "pull-bundle", body, func(context.Context) error {
		_, err := a.operatorOf(r)
		if err != nil {
			return err
		}
		description, err = a.Bundles.Description()
		return err
	})
	if err == nil {
		answer.JSON(w, map[string][]byte{"description": description})
	}
	return err
}

// confirmPull is a request of its own, because a pull can still fail after it has fetched the description.
func (a *configRoutes) confirmPull(w http.ResponseWriter, r *http.Request) error {
	var saved edit.Saved
	if err := readStrict(w, r, maxBody, &saved); err != nil {
		return err
	}
	_, err := a.operatorOf(r)
	if err != nil {
		return err
	}
	err = a.Bundles.MarkCopied(saved.Revision)
	return answerUnless(err, w, struct{}{})
}

func readBundleRequest(w http.ResponseWriter, r *http.Request) (request apitypes.BundleRequest, err error) {
	if err := allowTime(w, apitypes.ConfigureTime); err != nil {
		return request, err
	}
	data, err := io.ReadAll(http.MaxBytesReader(w, r.Body, apitypes.MaxBundleRequest))
	if _, big := errors.AsType[*http.MaxBytesError](err); big {
		return request, tooLarge("configuration", apitypes.MaxBundleRequest)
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
func (a *configRoutes) restartNode(w http.ResponseWriter, r *http.Request) error {
	body, err := readAction(w, r)
	if err != nil {
		return err
	}
	answered := make(chan struct{})
	defer close(answered)
	err = a.actions.do(w, r, "restart-node", body, func(context.Context) error {
		if _, err := a.operatorOf(r); err != nil {
			return err
		}
		if err := checkSpare(a.Node.State().ID, a.Node.Members()); err != nil {
			return err
		}
		if err := checkInPlace(a.Node); err != nil {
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
