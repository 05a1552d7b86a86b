# Formats manuals of Perl's library as text and for man, and passes their outlines through JSON.
use strict;
use warnings;
use JSON::PP;
use Math::BigInt lib => 'Calc';
use Pod::Man;
use Pod::Text;
use Text::Wrap;

my $json = JSON::PP->new->canonical->pretty->ascii;
binmode STDOUT, ':utf8';
for my $module (qw(JSON/PP.pm Math/BigInt.pm Pod/Man.pm)) {
    my ($text, $man);
    for ([Pod::Text->new, \$text], [Pod::Man->new(date => 'today', release => 'perl'), \$man]) {
        my ($formatter, $output) = @$_;
        $formatter->output_string($output);
        $formatter->parse_file($INC{$module});
    }
    my %outline;
    while ($text =~ /^(\S.*)\n((?:(?: .*)?\n)+)/mg) {
        my ($title, $body) = ($1, $2);
        $outline{$title}{lc $_}++ for $body =~ /(\w{4,})/g;
    }
    print $man, wrap('', '  ', split ' ', $json->encode($json->decode($json->encode(\%outline))));
}
print Math::BigInt->new(600)->bfac->bsqrt, "\n";
