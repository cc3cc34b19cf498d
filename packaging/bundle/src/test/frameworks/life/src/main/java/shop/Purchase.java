package shop;

import jakarta.persistence.CascadeType;
import jakarta.persistence.Entity;
import jakarta.persistence.GeneratedValue;
import jakarta.persistence.GenerationType;
import jakarta.persistence.Id;
import jakarta.persistence.JoinColumn;
import jakarta.persistence.ManyToOne;
import jakarta.persistence.OneToMany;
import jakarta.persistence.Table;
import java.util.ArrayList;
import java.util.List;

@Entity
@Table(name = "orders")
public class Purchase {
    @Id
    @GeneratedValue(strategy = GenerationType.IDENTITY)
    Long id;

    long token;

    @ManyToOne
    Customer customer;

    @OneToMany(mappedBy = "purchase", cascade = CascadeType.PERSIST)
    List<Line> lines = new ArrayList<>();

    void add(long amount) {
        Line line = new Line();
        line.purchase = this;
        line.amount = amount;
        lines.add(line);
        customer.balance += amount;
    }

    @Entity
    @Table(name = "order_lines")
    public static class Line {
        @Id
        @GeneratedValue(strategy = GenerationType.IDENTITY)
        Long id;

        @ManyToOne
        @JoinColumn(name = "order_id")
        Purchase purchase;

        long amount;
    }
}
