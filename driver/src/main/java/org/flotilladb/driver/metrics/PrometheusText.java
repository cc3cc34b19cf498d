package org.flotilladb.driver.metrics;

import java.math.BigDecimal;
import java.util.List;
import org.flotilladb.driver.metrics.FlotillaMetric.MetricSeries;
import org.flotilladb.engine.SqlCounters;
import org.flotilladb.engine.SqlCounters.StatementKind;

/** Writes the metrics of a node and its process in the text format of Prometheus. All names and labels are constants. */
public final class PrometheusText {
    private static final String HISTOGRAM = "flotilla_statement_duration_seconds";

    private PrometheusText() {}

    /** Blocks for a second at most. */
    public static String of(MetricSource node) {
        StringBuilder text = new StringBuilder();
        for (MetricSource source : List.of(MetricSource.PROCESS, node)) {
            for (FlotillaMetric metric : source.metrics()) {
                head(text, metric.prometheusName(), metric.help(), metric.isCounter() ? "counter" : "gauge");
                for (MetricSeries series : metric.series()) {
                    String labels =
                            metric.label().isEmpty() ? "" : "{" + metric.label() + "=\"" + series.labelValue() + "\"}";
                    sample(text, metric.prometheusName() + labels, metric.unit().toBase(source.value(metric, series)));
                }
            }
        }
        head(text, HISTOGRAM, "Durations of statements", "histogram");
        for (StatementKind kind : StatementKind.values()) {
            SqlCounters.Durations durations = SqlCounters.durations(kind);
            String label = "{kind=\"" + FlotillaMetric.lower(kind) + "\"";
            long count = 0;
            for (int i = 0; i < durations.buckets().size(); i++) {
                count += durations.buckets().get(i);
                String bound = i < SqlCounters.BOUNDS_US.size() ? number(SqlCounters.BOUNDS_US.get(i) / 1e6) : "+Inf";
                sample(text, HISTOGRAM + "_bucket" + label + ",le=\"" + bound + "\"}", (double) count);
            }
            sample(text, HISTOGRAM + "_sum" + label + "}", durations.totalNs() / 1e9);
            sample(text, HISTOGRAM + "_count" + label + "}", (double) count);
        }
        return text.toString().stripTrailing();
    }

    private static void head(StringBuilder text, String name, String help, String type) {
        text.append("# HELP " + name + " " + help + ".\n# TYPE " + name + " " + type + "\n");
    }

    private static void sample(StringBuilder text, String series, double value) {
        if (!Double.isNaN(value)) {
            text.append(series + " " + number(value) + "\n");
        }
    }

    private static String number(double value) {
        return Double.isInfinite(value)
                ? "+Inf"
                : BigDecimal.valueOf(value).stripTrailingZeros().toPlainString();
    }
}
