package deploy

import (
	"regexp"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/need"
)

// fakeKubectl answers restart.sh for three outdated pods. The pods in $DOWN are not ready until they are deleted.
const fakeKubectl = `kubectl() {
  shift 2
  case $* in
    *updateStrategy*) echo OnDelete ;;
    *spec.replicas*) echo 3 ;;
    *updateRevision*) echo new ;;
    *revision-hash*) echo old ;;
    *Ready*) case $DOWN in *"${2#pod/}"*) echo False ;; *) echo True ;; esac ;;
    *"members list"*) echo '[{"role":"leader"},{"role":"voter"},{"role":"'"$ROLE"'"}]' ;;
    *"ticketing version") echo "ticketing  $VERSION" ;;
    *drain*) $TURN && echo "<drain $2>" ;;
    "delete pod"*) DOWN=; echo "<delete $3>" ;;
    *'@.name=="config"'*) echo used ;;
    "get secret/"*) $APPLIED && echo used ;;
    "get secret"*) echo unused used "$NEWEST" ;;
    *secretName*) echo used used ;;
    "delete secret"*) echo "<delete $3>" ;;
  esac
}
. ./restart.sh`

func TestRestartScriptNeverTakesASecondNodeDown(t *testing.T) {
	b := render(t, specOf("abc", TargetKubernetes), Options{})
	dir := writeBundle(t, b)
	newest := "NEWEST=" + secretNameText.FindString(string(b.File("kubernetes/base/cluster.yaml")))
	for _, c := range []struct{ env, args, actions, message string }{
		{"DOWN=", "", "<drain 0><delete 0><drain 1><delete 1><drain 2><delete 2><delete unused>", "up to date"},
		{"DOWN=orders-1", "", "<delete 1><drain 0><delete 0><drain 2><delete 2><delete unused>", "up to date"},
		{"DOWN=", "orders-2", "<drain 2><delete 2>", "orders-2 is ready"},
		{"DOWN=orders-0", "orders-2", "", "orders-0 is not ready"},
		{"DOWN=orders-0 orders-1", "", "", "is not ready"},
		{"ROLE=nonvoter", "", "", "each of its 2 voters"},
		{"APPLIED=false", "", "", "no new pod could start"},
		{"TURN=false", "", "", "orders-0 was not restarted"},
		{"VERSION=0.10.0", "", "", "Upgrade to 0.11.0 first"},
		{"DOWN=", "orders-0 database-0", "", "database-0 is not a pod"},
	} {
		env := []string{"DOWN=", "ROLE=voter", "TURN=true", "APPLIED=true", "VERSION=0.11.0", newest, c.env}
		args := append([]string{"-c", fakeKubectl, "sh"}, strings.Fields(c.args)...)
		out, err := run(t, dir, env, "sh", args...)
		actions := strings.Join(regexp.MustCompile(`<.*>`).FindAllString(out, -1), "")
		if strings.ReplaceAll(actions, "orders-", "") != c.actions || !strings.Contains(out, c.message) || (err != nil) != (c.actions == "") {
			t.Errorf("%+v: got error %v and\n%s", c, err, out)
		}
	}
}

func TestNodesKeepTheirPods(t *testing.T) {
	b := render(t, specOf("abc", TargetKubernetes), Options{})
	if _, err := Update(b, specOf("bac", TargetKubernetes), Options{Now: testTime}); err == nil || !strings.Contains(err.Error(), "keep the order") {
		t.Errorf("reordered nodes: got error %v", err)
	}
	c, err := ReplaceNode(b, "a", Node{ID: "d"}, Options{Now: testTime})
	order := regexp.MustCompile(`(?s)members remove a.*apply -k.*pvc/data-orders-0 pod/orders-0.*members add d --raft orders-0\..*promote d.*restart.sh`)
	if err != nil || !order.MatchString(strings.Join(c.Steps, " ")) {
		t.Errorf("got steps %q and error %v", c.Steps, err)
	}
}

// Another cluster's metrics neither fire this cluster's alerts nor hide its outage.
func TestPrometheusRuleWatchesOnlyItsOwnJob(t *testing.T) {
	promtool := need.Tool(t, "promtool")
	e := editBundle(t, specOf("abc", TargetKubernetes))
	if !strings.Contains(string(e.b.File("kubernetes/monitoring/service-monitor.yaml")), `targetLabel: job, replacement: "ticketing-orders"`) {
		t.Error("the ServiceMonitor doesn't set the job")
	}
	_, rules, _ := strings.Cut(string(e.b.File("kubernetes/monitoring/prometheus-rule.yaml")), "\nspec:\n")
	if alerts, labels := strings.Count(rules, "- alert:"), strings.Count(rules, `namespace: "orders"`); alerts != labels {
		t.Errorf("%d of %d alerts have the label namespace", labels, alerts)
	}
	e.write("rules.yml", []byte(rules))
	e.write("test.yml", []byte(`
rule_files: [rules.yml]
tests:
  - interval: 1m
    input_series:
      - {series: 'up{job="ticketing-orders"}', values: _x3 0x3}
      - {series: 'up{job="ticketing-other"}', values: 1x6}
      - {series: 'ticketing_raft_serving{job="ticketing-other"}', values: 0x6}
    promql_expr_test:
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples: [{labels: '{alertname="TicketingAllTargetsMissing", job="ticketing-orders"}', value: 1}]
      - expr: count by (alertname, job, namespace) (ALERTS{alertstate="firing"})
        eval_time: 4m
        exp_samples: [{labels: '{alertname="TicketingAllDown", job="ticketing-orders", namespace="orders"}', value: 1}]
`))
	if out, err := run(t, e.dir, nil, promtool, "test", "rules", "test.yml"); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}
