package io.blockdb.bench.engine;

import java.util.SplittableRandom;

/** Draws ranks from 0, each with a probability in proportion to (rank + 1) ^ -0.99. That is the skew of YCSB. */
record Zipfian(long count) {
    private static final double SKEW = 0.99;

    /**
     * Draws a point of the area under the curve x ^ -SKEW, and rounds its x. The curve is convex, so the strip around
     * each whole number is a little larger than that number's weight. A point in the surplus is drawn again.
     */
    long next(SplittableRandom random) {
        while (true) {
            double area = random.nextDouble(areaTo(0.5), areaTo(count + 0.5));
            long x = Math.round(Math.pow(area * (1 - SKEW), 1 / (1 - SKEW)));
            if (x >= 1 && x <= count && area >= areaTo(x + 0.5) - Math.pow((double) x, -SKEW)) {
                return x - 1;
            }
        }
    }

    private static double areaTo(double x) {
        return Math.pow(x, 1 - SKEW) / (1 - SKEW);
    }
}
