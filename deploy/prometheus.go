package deploy

import (
	"fmt"
	"regexp"
	"strings"
	"sync"
)

// Files for Prometheus.
const (
	prometheusFile = "monitoring/prometheus.yml"      // for a Prometheus that scrapes only this cluster
	rulesFile      = "monitoring/ticketing.rules.yml" // covers every job whose name starts with ticketing

	additionsFile    = "monitoring/add-to-prometheus.yml" // for a Prometheus that already has a configuration
	clusterRulesFile = "monitoring/cluster.rules.yml"     // covers only this cluster's job
)

// derivedRules is the first line of a file that is made from rulesFile.
const derivedRules = "# The rules of ticketing.rules.yml for this cluster. Change them there, and render the bundle again.\n"

var (
	// ruleSelector matches a metric of the nodes or a recorded one, and its matchers.
	ruleSelector = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`\b(ticketing_[\w:]+)(?:\{([^}]*)\})?`)
	})
	// ruleText matches the lines of a rules file that may name a metric outside of an expression.
	ruleText = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^[\s-]*(#|record:|summary:|description:)`)
	})
)

// scrapeView is the data for the templates of Prometheus' configuration.
type scrapeView struct {
	*view
	Job string
	Dir string // of the files that the configuration names, with a final slash; "" if they are beside it
}

// prometheusFiles adds the configurations for Prometheus. It must be called after rulesFile has been added.
func (m *maker) prometheusFiles() error {
	v := scrapeView{view: m.view(), Job: "ticketing-" + m.s.Name}
	text, err := expand("prometheus.yml", v)
	if err != nil {
		return err
	}
	m.putEditable(prometheusFile, text)
	if m.s.has(TargetKubernetes) {
		return nil // see prometheusRule
	}

	v.Dir = "/etc/prometheus/" + v.Job + "/"
	text, err = expand("add-to-prometheus.yml", v)
	m.putText(additionsFile, modeOpen, text)
	m.putText(clusterRulesFile, modeOpen, []byte(derivedRules+limitRules(m.out.text(rulesFile), v.Job)))
	return err
}

// limitRules limits a rules file to one job. Each cluster brings its own rules, so two clusters in one Prometheus
// would otherwise record the same series, and raise each alert twice.
func limitRules(rules []byte, job string) string {
	matcher := fmt.Sprintf("job=%q", job)
	tidy := strings.NewReplacer(`job=~"ticketing.*"`, matcher, matcher+",}", matcher+"}")
	var limited strings.Builder
	for line := range strings.Lines(string(rules)) {
		// The patterns are slow, and everything that is replaced here contains "ticketing".
		mayHaveSelector := strings.Contains(line, "ticketing") && !ruleText().MatchString(line)
		if mayHaveSelector {
			line = tidy.Replace(ruleSelector().ReplaceAllString(line, "${1}{"+matcher+",${2}}"))
		}
		limited.WriteString(line)
	}
	return limited.String()
}
