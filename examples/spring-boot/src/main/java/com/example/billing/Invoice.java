package com.example.billing;

import jakarta.persistence.ElementCollection;
import jakarta.persistence.Embeddable;
import jakarta.persistence.Entity;
import jakarta.persistence.FetchType;
import jakarta.persistence.Id;
import jakarta.persistence.OrderColumn;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.List;

/** An ordinary entity. It knows nothing of BlockDB. */
@Entity
public class Invoice {
    @Embeddable
    public record Line(String article, int pieces) {}

    @Id
    private Long id;

    private String customer;
    private BigDecimal amount;

    @ElementCollection(fetch = FetchType.EAGER)
    @OrderColumn(name = "place")
    private List<Line> lines = new ArrayList<>();

    protected Invoice() {}

    Invoice(long id, String customer, BigDecimal amount) {
        this.id = id;
        this.customer = customer;
        this.amount = amount;
    }

    public Long getId() {
        return id;
    }

    public String getCustomer() {
        return customer;
    }

    public BigDecimal getAmount() {
        return amount;
    }

    public List<Line> getLines() {
        return lines;
    }
}
