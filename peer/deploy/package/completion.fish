# Completion of hearsay and hearsay-lab for fish. The program itself lists the candidates.
function __hearsay_candidates
    set -l typed (commandline -opc)
    set -l partial (commandline -ct)
    $typed[1] __complete $typed[2..] "$partial" 2>/dev/null
end
for program in hearsay hearsay-lab
    complete -c $program -n '__hearsay_candidates | string length -q' -f -a '(__hearsay_candidates)'
end
