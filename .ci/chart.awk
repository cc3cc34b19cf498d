# Draws the table of the three sizes in docs/performance.md as SVG. .ci/figures calls it.
# The scale is logarithmic, so that half the speed has a bar as long as twice the speed.
BEGIN {
  FS = " *\\| *"
  left = 220
  lowest = highest = 1
}
/^<!-- / { split($0, mark, " "); part = mark[2] }
part == "growth" && $6 + 0 > 0 {
  bars++
  group[bars] = $2 " rows"; label[bars] = $3; ratio[bars] = $6
  if ($6 + 0 > highest) highest = $6 + 0
  if ($6 + 0 < lowest) lowest = $6 + 0
}
function text(x, y, attributes, words) {
  body = body sprintf("<text x=\"%.0f\" y=\"%d\"%s>%s</text>\n", x, y, attributes, words)
}
END {
  unit = 410 / log(highest / lowest)
  equal = left - unit * log(lowest)
  text(12, 22, " font-size=\"15\" font-weight=\"bold\"", "Three instances that read and write: speed as a multiple of PostgreSQL")
  y = 30
  for (i = 1; i <= bars; i++) {
    if (group[i] != group[i - 1]) {
      y += 10
      text(12, y + 12, " font-weight=\"bold\"", group[i])
    }
    text(left - 8, y + 12, " text-anchor=\"end\"", label[i])
    end = equal + unit * log(ratio[i])
    body = body sprintf("<rect x=\"%.1f\" y=\"%d\" width=\"%.1f\" height=\"15\" fill=\"%s\"/>\n", end < equal ? end : equal, y,
      end < equal ? equal - end : end - equal, end < equal ? "#7fb7dc" : "#1f5f8b")
    text((end > equal ? end : equal) + 5, y + 12, "", ratio[i])
    y += 19
  }
  body = body sprintf("<path d=\"M%.1f 36V%d\" stroke=\"#c0392b\"/>\n", equal, y)
  text(equal, y + 16, " text-anchor=\"middle\" fill=\"#c0392b\"", "PostgreSQL = 1; logarithmic scale")
  printf "<svg xmlns=\"http://www.w3.org/2000/svg\" width=\"680\" height=\"%d\" font-family=\"sans-serif\" font-size=\"12\">\n", y + 28
  printf "<rect width=\"100%%\" height=\"100%%\" fill=\"white\"/>\n%s</svg>\n", body
}
